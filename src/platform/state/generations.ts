/**
 * Tells apart the blueprints that have had one name. Credentials and logs are tied to the name, so
 * a blueprint that reuses it starts a new *generation*, unless it is applied with `--inherit`.
 */
import { decodeHex } from '../../base/bytes.ts'
import type { ControlOperation } from '../../base/port.ts'
import { deriveSecret } from '../agent/instance-token.ts'
import { encodeRecord, GENERATIONS, type Records } from './records.ts'

type Generations = Pick<Records, 'generations'>

export function generationOf(name: string, { generations }: Generations): number {
  return generations.get(name)?.record.number ?? 0
}

/** Reports whether a blueprint of this name was deleted. 0.12.0 only recorded its leftovers. */
export function wasDeleted(name: string, { generations, retained }: Records): boolean {
  return generations.has(name) || retained.has(name)
}

/** Returns the write that makes `wasDeleted` true from now on. */
export function rememberDeletion(name: string, { generations }: Generations): ControlOperation[] {
  return generations.has(name) ? [] : [putGeneration(name, 0, 0)]
}

export function putGeneration(name: string, number: number, startedMs: number): ControlOperation {
  return { kind: 'put', key: GENERATIONS + name, value: encodeRecord({ number, startedMs }) }
}

/** Returns the hex key from which the token and the service secrets of `owner` are derived. */
export function credentialKeyOf(
  owner: string,
  records: Generations & Pick<Records, 'key'>,
): string {
  return generationKey(records.key ?? '', generationOf(owner, records))
}

export function generationKey(instanceKey: string, generation: number): string {
  if (generation === 0) return instanceKey
  return deriveSecret(decodeHex(instanceKey), `generation ${generation}`)
}
