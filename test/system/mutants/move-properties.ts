/** Tries the properties of moves on a mutant: prints the first one that does not hold. */
import { exploreMoves } from '../../cluster/rebalance/move-explorer.ts'

const SEEDS = 200

function firstViolation(): string | undefined {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      exploreMoves(seed)
    } catch (violation) {
      return `seed ${seed}: ${String(violation).split('\n')[0]}`
    }
  }
  return undefined
}

console.log(firstViolation() ?? '')
