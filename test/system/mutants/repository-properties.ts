/** Prints the first difference between a node of the compiled program and the repository's model. */
import { COMBINATIONS } from '../../maven/model-based/combinations.ts'
import { compare, FILES } from '../../maven/model-based/comparison.ts'

/** No node crashes in these sequences, so the audit log lags by a fraction of this. */
const PATIENCE_MS = 5_000

const shortestFirst = Object.values(COMBINATIONS).sort((a, b) => a.length - b.length)
for (const steps of shortestFirst) {
  const difference = await compare(steps, { nodeCount: 1, subject: FILES, patienceMs: PATIENCE_MS })
  if (difference === undefined) continue
  console.log(`model: ${difference.topic}; ${difference.lines.join('; ')}`)
  break
}
