import { isUtf8 } from 'node:buffer'
import type { Secret } from '../../api-types/secrets.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { CONTENDED, type PlatformRefusal, unavailable, writeFailure } from '../refusal.ts'
import {
  BLUEPRINTS,
  encodeBlueprintRecord,
  encodeRecord,
  OLD_SECRETS,
  type Records,
  SECRETS,
  versionsIn,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { unfinishedTasks } from '../state/task-record.ts'
import { blueprintSecretsIn, taskSecretsIn } from './checks.ts'
import { pinsIn, usesUnpinned, versionKey, withPins } from './secret-versions.ts'

type SecretChange = {
  readonly changedMs: number
  readonly operations: readonly ControlOperation[]
}

export type SecretsOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
}

/**
 * Stores the secrets that blueprints reference as `secret:<name>` in environment variables, files
 * and configuration.
 */
export class Secrets {
  readonly #options: SecretsOptions

  constructor(options: SecretsOptions) {
    this.#options = options
  }

  list(): readonly Secret[] {
    const pins = Map.groupBy(this.#pins(), ({ secret }) => secret)
    return [...this.#options.state.records.secrets]
      .map(([name, { record }]) => this.#describe(name, record.changedMs, pins.get(name) ?? []))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Stores a new value. Running revisions keep the value that they were applied with. */
  async set(name: string, bytes: Buffer): Promise<Result<Secret, PlatformRefusal>> {
    if (!NAME.test(name)) {
      const detail = `"${name}" is not a valid secret name: use up to 63 letters, digits, ., _ and -`
      return err({ kind: 'invalid', detail })
    }
    const isText = isUtf8(bytes) && !bytes.includes(0)
    const content = isText
      ? { value: bytes.toString() }
      : { value: '', base64: bytes.toString('base64') }
    return this.#change(name, (records) => {
      const usedBy = isText ? undefined : this.#findBlueprintUsing(name, ['env', 'config'])
      if (usedBy !== undefined) {
        const detail = `the secret "${name}" must be UTF-8 text, because the blueprint ${usedBy} uses it in an "env" or "config" setting`
        return err({ kind: 'conflict', detail })
      }
      const previous = records.secrets.get(name)?.record
      // The time is also the secret's version, so it must increase with every change.
      const changedMs = Math.max(Date.now(), (previous?.changedMs ?? 0) + 1)
      const value = encodeRecord({ ...content, changedMs })
      const operations: ControlOperation[] = [{ kind: 'put', key: SECRETS + name, value }]
      // Keep the previous value even if it is unused, since a concurrent apply may pin it before
      // this write.
      if (previous !== undefined) {
        const key = OLD_SECRETS + versionKey(name, previous.changedMs)
        operations.push({ kind: 'put', key, value: encodeRecord(previous) })
      }
      return ok({ changedMs, operations })
    })
  }

  remove(name: string): Promise<Result<Secret, PlatformRefusal>> {
    return this.#change(name, ({ secrets }) => {
      const found = secrets.get(name)
      if (found === undefined) {
        const names = [...secrets.keys()].join(', ')
        const hint = names === '' ? 'none exist yet' : `available: ${names}`
        return err({ kind: 'not-found', detail: `there is no secret "${name}"; ${hint}` })
      }
      const usedBy = this.#findBlueprintUsing(name)
      if (usedBy !== undefined) {
        const detail = `${usedBy} uses the secret "${name}", and would fail to start without it`
        return err({ kind: 'conflict', detail })
      }
      const { changedMs } = found.record
      return ok({ changedMs, operations: [{ kind: 'delete', key: SECRETS + name }] })
    })
  }

  /**
   * Deletes the old values that no revision uses. A failed deletion is retried by the next call.
   */
  async tidy(): Promise<void> {
    const { control, state, newRequestId } = this.#options
    const { oldSecrets } = state.records
    if (oldSecrets.size === 0) return
    const used = new Set(this.#pins().map(({ secret, version }) => versionKey(secret, version)))
    const operations = [...oldSecrets.keys()]
      .filter((key) => !used.has(key))
      .map((key): ControlOperation => ({ kind: 'delete', key: OLD_SECRETS + key }))
    if (operations.length > 0) await control.write(operations, { requestId: newRequestId() })
  }

  #pins() {
    const { blueprints } = this.#options.state.records
    return [...blueprints.values()].flatMap(({ record }) => pinsIn(record))
  }

  #describe(name: string, changedMs: number, pins = this.#pins()): Secret {
    const oldValues = pins
      .filter(({ secret, version }) => secret === name && version !== changedMs)
      .map(({ blueprint, revision, version }) => ({ blueprint, revision, changedMs: version }))
    return oldValues.length === 0 ? { name, changedMs } : { name, changedMs, oldValues }
  }

  /**
   * Returns the name of a blueprint that uses the secret. If `settings` is given, considers only
   * those settings.
   */
  #findBlueprintUsing(name: string, settings?: readonly string[]): string | undefined {
    const { blueprints, tasks } = this.#options.state.records
    for (const [blueprint, { record }] of blueprints) {
      const ownTasks = unfinishedTasks(tasks).filter((task) => task.blueprint === blueprint)
      const uses = [
        ...versionsIn(record).flatMap(blueprintSecretsIn),
        ...ownTasks.flatMap(({ env }) => taskSecretsIn(env)),
      ]
      const isUsed = uses
        .filter(({ setting }) => settings === undefined || settings.includes(setting))
        .some(({ secret }) => secret === name)
      if (isUsed) return record.desired.name
    }
    return undefined
  }

  #change(
    name: string,
    plan: (records: Records) => Result<SecretChange, PlatformRefusal>,
  ): Promise<Result<Secret, PlatformRefusal>> {
    const { control, newRequestId, state } = this.#options
    return retryOnConflict(err(CONTENDED), async () => {
      const read = await state.read()
      if (!read.ok) return err(unavailable(read.error.reason))
      const { secrets, blueprints } = read.value
      const planned = plan(read.value)
      if (!planned.ok) return planned
      const operations = [...planned.value.operations]
      const preconditions: ControlPrecondition[] = [
        { key: SECRETS + name, revision: secrets.get(name)?.revision ?? 'absent' },
      ]
      // Revisions that pin no versions are pinned now, so that they keep the current value.
      for (const [blueprint, { record, revision }] of blueprints) {
        if (!usesUnpinned(record, name)) continue
        const key = BLUEPRINTS + blueprint
        const value = encodeBlueprintRecord(withPins(record, secrets))
        operations.push({ kind: 'put', key, value })
        preconditions.push({ key, revision })
      }
      const written = await control.write(operations, { preconditions, requestId: newRequestId() })
      if (!written.ok) return writeFailure(written.error)
      await state.read()
      await this.tidy()
      return ok(this.#describe(name, planned.value.changedMs))
    })
  }
}

const NAME = /^[A-Za-z0-9][\w.-]{0,62}$/
