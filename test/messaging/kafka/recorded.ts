import { fileURLToPath } from 'node:url'
import { SCENARIOS, transcriptOf } from './scenarios.ts'
import type { Access } from './wire-client.ts'

/** What Apache Kafka answers. `comparison.long.test.ts` checks it, and rewrites it with `--update`. */
export const RECORDED = fileURLToPath(new URL('./apache-kafka.txt', import.meta.url))

/** The oldest and the newest versions of each request. */
export const RECORDED_LEVELS = [0, 13]

/** The answers to all scenarios, as one text. */
export async function transcriptsOf(access: Access, levels: readonly number[]): Promise<string> {
  const runs = levels.flatMap((level) => Object.keys(SCENARIOS).map((title) => ({ level, title })))
  const texts = runs.map(async ({ level, title }) => {
    const lines = await transcriptOf(access, title, level)
    return [`# version ${level}: ${title}`, ...lines, ''].join('\n')
  })
  return (await Promise.all(texts)).join('\n')
}
