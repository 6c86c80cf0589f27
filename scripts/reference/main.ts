/** Generates the manual's reference from the code: `npm run reference [-- directory port]`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineProgram } from '../../src/cli/program.ts'
import { startNode } from '../../src/node/index.ts'
import { commandsPage } from './commands.ts'
import { pagesOfNode } from './running-node.ts'
import { blueprintPage, descriptorPage, settingsPage } from './settings.ts'

/**
 * Port of the temporary node. It is not the default port, which a developer's node may be using.
 */
const PORT = '8079'

const [directory = join(import.meta.dirname, '../../docs/reference'), port = PORT] =
  process.argv.slice(2)

const { stdin, stdout, stderr } = process
const program = defineProgram({ stdin, stdout, stderr, env: {}, cwd: '.', startNode }, () => {})
const pages = {
  commands: commandsPage(program),
  settings: settingsPage(),
  blueprint: blueprintPage(),
  'service-descriptor': descriptorPage(),
  ...(await pagesOfNode(Number(port))),
}
mkdirSync(directory, { recursive: true })
for (const [name, text] of Object.entries(pages)) writeFileSync(join(directory, `${name}.md`), text)
