import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import { narrowIndexes } from '../../../scripts/narrow-indexes.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const LIBRARY = {
  'lib/small.ts': "export const small = new Set(['<small>'])",
  'lib/large.ts': "export const large = new Set(['<large>'].map(String))",
  'lib/inner/index.ts':
    "export { large } from '../large.ts'\nexport { small as little } from '../small.ts'",
  'lib/index.ts':
    "/** An index. */\nexport {\n  large,\n  little,\n  type Unknown,\n} from './inner/index.ts'",
  'other.ts': "import { large, little } from './lib/index.ts'\nconsole.log(large, little)",
}

/** Returns the marks of the modules that `main.ts` loads, and those in all chunks. */
async function bundled(files: Record<string, string>) {
  const root = temporaryDirectory()
  for (const [name, text] of Object.entries({ ...LIBRARY, ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  const { outputFiles, metafile } = await build({
    ...{ absWorkingDir: root, entryPoints: ['main.ts', 'other.ts'], outdir: 'out', write: false },
    ...{ bundle: true, splitting: true, format: 'esm', metafile: true, plugins: [narrowIndexes] },
  })
  const chunks = ['main.js', ...metafile.outputs['out/main.js'].imports.map(({ path }) => path)]
  const marksIn = (some) => some.flatMap(({ text }) => text.match(/<\w+>/g) ?? []).sort()
  const loaded = outputFiles.filter(({ path }) => chunks.some((chunk) => path.endsWith(chunk)))
  return { loaded: marksIn(loaded), all: marksIn(outputFiles) }
}

const USES_LITTLE = "import { little, type Unknown } from './lib/index.ts'\nconsole.log(little)"

test('an importer loads only the modules whose names it takes from an index', async () => {
  expect(await bundled({ 'main.ts': USES_LITTLE })).toEqual({
    loaded: ['<small>'],
    all: ['<large>', '<small>'],
  })
})

test('an importer of the namespace gets all of an index', async () => {
  const main = `${USES_LITTLE}\nimport * as all from './lib/index.ts'\nconsole.log(all)`
  expect((await bundled({ 'main.ts': main })).loaded).toEqual(['<large>', '<small>'])
})

test('an index with code of its own is bundled once', async () => {
  const index = `${LIBRARY['lib/index.ts']}\nconsole.log('<index>')`
  const { all } = await bundled({ 'main.ts': USES_LITTLE, 'lib/index.ts': index })
  expect(all).toEqual(['<index>', '<large>', '<small>'])
})
