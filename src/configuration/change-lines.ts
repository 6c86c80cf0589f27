import { plain } from '../client/plain.ts'
import type { Section } from './configuration.ts'
import type { Change } from './plan.ts'

/** A change as printed by `--json`. */
export type ShownChange = Omit<Change, 'calls'>

export const NOUNS: Readonly<Record<Section, string>> = {
  repositories: 'repository',
  blocks: 'block',
  grants: 'grant',
  trust: 'trust rule',
  webhooks: 'webhook',
}

/** Returns a change's heading, such as `add repository central`. */
export function headingOf({ action, section, name }: ShownChange): string {
  return plain(`${action} ${NOUNS[section]} ${name}`)
}

export function linesOf(changes: readonly ShownChange[]): readonly string[] {
  return changes.flatMap((change) => [
    headingOf(change),
    ...change.details.map((line) => `    ${plain(line)}`),
  ])
}
