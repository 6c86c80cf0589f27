/** Sequences with the responses of a real Nexus. Run this file to record them again. */
import { readFileSync, writeFileSync } from 'node:fs'
import { startNexus } from '../../support/fixture/nexus.ts'
import { runOnNexus } from './run.ts'
import { sequenceOf } from './steps.ts'

const FILE = new URL('nexus-3.71.jsonl', import.meta.url)

/** Together these sequences meet every row of the table. */
const SEEDS = [3, 6, 9, 14]

export function recordedSequences() {
  const lines = readFileSync(FILE, 'utf8').trim().split('\n')
  const entries = Object.groupBy(lines.map(JSON.parse), ({ seed }) => seed)
  return Object.values(entries).map((sequence) => ({
    seed: sequence[0].seed,
    steps: sequence.map(({ step }) => step),
    seenOnNexus: sequence.map(({ nexus }) => nexus),
  }))
}

if (import.meta.main) {
  const nexus = await startNexus()
  const lines = []
  for (const seed of SEEDS) {
    const steps = await sequenceOf(seed)
    const seen = await runOnNexus(nexus, `s${seed}-`, steps)
    lines.push(...steps.map((step, index) => JSON.stringify({ seed, step, nexus: seen[index] })))
  }
  await nexus.stop()
  writeFileSync(FILE, `${lines.join('\n')}\n`)
}
