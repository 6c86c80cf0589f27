import { parse, stringify } from 'smol-toml'
import { type BlueprintStatus, getBlueprintHistory } from '../../../api-types/blueprints.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'
import { fetchBlueprintStatus } from '../blueprint/blueprint-watch.ts'

/** Warns if `aether run` is about to replace a hand-written blueprint. */
export async function warnOfReplacement(name: string, session: Session): Promise<void> {
  const status = await fetchBlueprintStatus(name, session)
  if (!status.ok || status.value.state === 'deleting') return
  if (!(await isHandWritten(status.value, session))) return
  const slices = status.value.slices.map((slice) => slice.name).join(', ')
  const lines = [
    `warning: ${name} was applied from a blueprint file. This command replaces all its settings, routes and slices (${slices}).`,
    `  To run the jar as a separate application, use --name. To roll back: aether blueprint rollback ${shellWord(name)}`,
  ]
  session.environment.stderr.write(`${lines.map(plain).join('\n')}\n`)
}

async function isHandWritten(status: BlueprintStatus, { server }: Session): Promise<boolean> {
  const { name, slices, requires } = status
  const requiresOtherService = requires.some(({ service }) => service !== 'http-routing')
  if (slices.length !== 1 || requiresOtherService) return true
  const history = await callApi(server, getBlueprintHistory, { params: { name } })
  // Only administrators can read the history. For other users, rely on the instance count, which is
  // 1 in a generated blueprint.
  if (!history.ok) return slices.some(({ wanted }) => wanted !== 1)
  const { versions } = history.value
  const current = versions.findLast((it) => !it.hasFailed && !it.isEndedCanary) ?? versions.at(-1)
  return current !== undefined && !isGenerated(current.text)
}

/**
 * Reports whether `aether run` generated a blueprint. Every release of that command writes an `env`
 * table, in the TOML serializer's exact layout.
 */
function isGenerated(text: string): boolean {
  return (
    text.startsWith('[blueprint]\n') && text.includes('.env]') && stringify(parse(text)) === text
  )
}
