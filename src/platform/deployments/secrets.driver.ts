import { isUtf8 } from 'node:buffer'
import type { RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { PlatformRefusal } from '../refusal.ts'
import { encodeRecord, SECRETS, versionsIn } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { secretsIn } from './checks.ts'

/** The public part of a secret; only instances get its value. */
export type Secret = { readonly name: string; readonly changedMs: number }

export type SecretsOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly newRequestId: () => RequestId
}

/** Values for the variables, files and configuration of instances, named by blueprints as `secret:<name>`. */
export class Secrets {
  readonly #options: SecretsOptions

  constructor(options: SecretsOptions) {
    this.#options = options
  }

  list(): readonly Secret[] {
    return [...this.#options.state.records.secrets]
      .map(([name, { record }]) => ({ name, changedMs: record.changedMs }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Instances get the new value when they start the next time. */
  async set(name: string, bytes: Buffer): Promise<Result<Secret, PlatformRefusal>> {
    if (!NAME.test(name)) {
      const detail = `"${name}" is not a valid name for a secret: use letters, digits, ., _ and -, at most 63`
      return err({ kind: 'invalid', detail })
    }
    const changedMs = Date.now()
    const isText = isUtf8(bytes) && !bytes.includes(0)
    const user = isText ? undefined : this.#userOf(name, ['env', 'config'])
    if (user !== undefined) {
      const detail = `${user} has the secret "${name}" in a variable or in config, so it has to be UTF-8 text`
      return err({ kind: 'conflict', detail })
    }
    const content = isText
      ? { value: bytes.toString() }
      : { value: '', base64: bytes.toString('base64') }
    const record = encodeRecord({ ...content, changedMs })
    const written = await this.#write({ kind: 'put', key: SECRETS + name, value: record })
    return written.ok ? ok({ name, changedMs }) : written
  }

  async remove(name: string): Promise<Result<Secret, PlatformRefusal>> {
    const { secrets } = this.#options.state.records
    const found = secrets.get(name)
    if (found === undefined) {
      const names = [...secrets.keys()].join(', ')
      const there = names === '' ? 'there is none yet' : `there are ${names}`
      return err({ kind: 'not-found', detail: `there is no secret "${name}"; ${there}` })
    }
    const user = this.#userOf(name)
    if (user !== undefined) {
      const detail = `${user} uses the secret "${name}", and could not start without it`
      return err({ kind: 'conflict', detail })
    }
    const written = await this.#write({ kind: 'delete', key: SECRETS + name })
    return written.ok ? ok({ name, changedMs: found.record.changedMs }) : written
  }

  /** The name of a blueprint that uses the secret, anywhere or in one of these settings. */
  #userOf(name: string, where?: readonly string[]): string | undefined {
    const user = [...this.#options.state.records.blueprints.values()].find(({ record }) =>
      versionsIn(record)
        .flatMap(({ slices }) => slices)
        .flatMap(secretsIn)
        .some(({ secret, setting }) => secret === name && (where?.includes(setting) ?? true)),
    )
    return user?.record.desired.name
  }

  async #write(
    operation: Parameters<ControlStore['write']>[0][number],
  ): Promise<Result<void, PlatformRefusal>> {
    const { control, newRequestId, state } = this.#options
    // A write takes much longer to find out that nobody answers.
    const read = await state.read()
    if (!read.ok) return err({ kind: 'unavailable', detail: read.error.reason })
    const written = await control.write([operation], { requestId: newRequestId() })
    await state.read()
    if (written.ok) return ok(undefined)
    const { kind } = written.error
    return err({ kind, detail: kind === 'conflict' ? 'it was changed' : written.error.reason })
  }
}

const NAME = /^[A-Za-z0-9][\w.-]{0,62}$/
