import { utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { Phase } from './ballot.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The common coin, which gives all members the same result (R10). It affects only the expected
 * number of phases, never safety.
 */
export type Coin = (epoch: number, slot: SlotNumber, phase: Phase) => 0 | 1

/**
 * Creates a coin that returns one bit of the SHA-256 of the epoch, slot, phase and cluster name.
 */
export function commonCoin(cluster: string): Coin {
  return (epoch, slot, phase) => {
    const digest = sha256(utf8(`${epoch}/${slot}/${phase}/${cluster}`))
    const firstByte = digest[0] as number
    return firstByte % 2 === 0 ? 0 : 1
  }
}
