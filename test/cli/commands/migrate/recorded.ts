import { readFileSync } from 'node:fs'

/** A real Nexus 3.71 after `configureCompany`, with fewer privileges and a closed upstream. */
export function recordedAnswers() {
  const lines = readFileSync(new URL('nexus-3.71.jsonl', import.meta.url), 'utf8').trim()
  return new Map(lines.split('\n').map((line) => JSON.parse(line)))
}
