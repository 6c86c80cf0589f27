import { randomBytes } from 'node:crypto'
import type { RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import { clientKeyOf } from '../services/service-view.ts'
import {
  CLIENT_KEYS,
  type ClientKeyRecord,
  encodeRecord,
  type Records,
  versionsIn,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'

export type ClientKeysOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
}

/** The result of a key change, with the instances that may still have the old secret. */
export type KeyChange = { readonly blueprint: string; readonly instances: readonly string[] }

type KeyChangeResult = Promise<Result<KeyChange, PlatformRefusal>>

/**
 * Rotates the secret with which a blueprint authenticates to a service, in two steps: `rotate` and
 * `retire`. Between the steps the service accepts both secrets, and the next apply replaces the
 * instances.
 */
export class ClientKeys {
  readonly #options: ClientKeysOptions

  constructor(options: ClientKeysOptions) {
    this.#options = options
  }

  /** Returns the blueprints whose old secret the service still accepts. */
  withPrevious(service: string): string[] {
    const { blueprints, clientKeys } = this.#options.state.records
    return [...blueprints.keys()].filter((name) => clientKeyOf(clientKeys, service, name).previous)
  }

  /** Generates a new secret. The old secret stays valid until it is retired. */
  rotate(service: string, blueprint: string): KeyChangeResult {
    return this.#change(service, blueprint, ({ salt, previous }, records) => {
      const record = records.blueprints.get(blueprint)?.record
      if (!record?.desired.requires.some((it) => it.service === service)) {
        const detail = `no blueprint "${blueprint}" requires ${service}`
        return err({ kind: 'not-found', detail, next: 'aether blueprint list' })
      }
      if (previous !== undefined) {
        const detail = `the key of ${blueprint} is already being rotated`
        return err({
          kind: 'conflict',
          detail,
          next: `aether ${shellWord(service)} retire-key ${shellWord(blueprint)}`,
        })
      }
      const slices = versionsIn(record).flatMap((version) => version.slices)
      const builds = [...slices, ...instancesOf(records, blueprint)].map(({ build }) => build)
      const newSalt = randomBytes(8).toString('hex')
      return ok({ salt: newSalt, previous: { salt, builds: [...new Set(builds)] } })
    })
  }

  /** Revokes the old secret. Fails while instances may still use it, unless `isForced` is set. */
  retire(service: string, blueprint: string, isForced: boolean): KeyChangeResult {
    return this.#change(service, blueprint, (key, records) => {
      if (key.previous === undefined) {
        const detail = `${blueprint} has no old key`
        return err({
          kind: 'not-found',
          detail,
          next: `aether ${shellWord(service)} rotate-key ${shellWord(blueprint)}`,
        })
      }
      const holders = holdersOf(key, records, blueprint)
      if (holders.length === 0 || isForced) return ok({ salt: key.salt })
      return err({
        kind: 'conflict',
        detail: `${holders.join(', ')} may still have the old key`,
        next: `First restart the instances so that they get the new key: aether blueprint apply <blueprint file>. To skip the restart, repeat this command with --force. Instances with the old key then lose access to ${service}.`,
      })
    })
  }

  async #change(
    service: string,
    blueprint: string,
    change: (key: ClientKeyRecord, records: Records) => Result<ClientKeyRecord, PlatformRefusal>,
  ): KeyChangeResult {
    const { control, state, newRequestId } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const records = read.value
    const before = clientKeyOf(records.clientKeys, service, blueprint)
    const after = change(before, records)
    if (!after.ok) return after
    const name = `${service}/${blueprint}`
    const key = CLIENT_KEYS + name
    const written = await control.write([{ kind: 'put', key, value: encodeRecord(after.value) }], {
      preconditions: [{ key, revision: records.clientKeys.get(name)?.revision ?? 'absent' }],
      requestId: newRequestId(),
    })
    await state.read()
    if (written.ok) {
      // Only the record during a rotation lists the builds with the old secret. That is the new
      // record for `rotate`, and the old record for `retire`.
      const duringRotation = before.previous === undefined ? after.value : before
      return ok({ blueprint, instances: holdersOf(duringRotation, records, blueprint) })
    }
    const { kind } = written.error
    const isConflict = kind === 'conflict'
    return err({
      kind,
      detail: isConflict ? 'the key was just changed by another request' : written.error.reason,
    })
  }
}

/** Returns the ids of the instances that may still have the old secret. */
function holdersOf({ previous }: ClientKeyRecord, records: Records, blueprint: string): string[] {
  return instancesOf(records, blueprint)
    .filter(({ build }) => previous?.builds.includes(build))
    .map(({ id }) => id)
}

function instancesOf({ assignments }: Records, blueprint: string) {
  return assignments.get(blueprint)?.record.instances ?? []
}
