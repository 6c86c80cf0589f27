import { flagOf } from '../../../api-types/repository-settings.ts'
import { ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { Failure } from '../../../client/failure.ts'
import { applyChanges, signingSecretLines } from '../../../configuration/apply.ts'
import { linesOf } from '../../../configuration/change-lines.ts'
import type { Configuration } from '../../../configuration/configuration.ts'
import type { Change } from '../../../configuration/plan.ts'
import { readServerState } from '../../../configuration/server-state.ts'
import {
  bringUsers,
  type MigratedUser,
  planUsers,
  type UserPlan,
} from '../../../migration/local-users.ts'
import { type MigrationRecord, readRecord, updateRecord } from '../../../migration/record.ts'
import {
  type Confirmable,
  planAfter,
  planRun,
  type RunInput,
  type RunPlan,
} from '../../../migration/run-plan.ts'
import { askYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { showChanges } from '../config/show-plan.ts'

/** What has become of changes that need a confirmation. */
export type Confirmation = 'none' | 'set' | 'waiting'

const TEXTS = {
  restrictions: {
    heading: 'These changes restrict deploys, and are applied only if you confirm:',
    question:
      'The old server restricts deploys. If that is a temporary measure for the migration, answer no. Apply the same restrictions to this server?',
    set: 'Deploys are restricted.',
    waiting:
      'The deploy restrictions of the old server were not applied. To apply them, run the command again and confirm the prompt.',
  },
  cleanup: {
    heading: 'These changes are applied after the files are copied, and only if you confirm:',
    question: 'Set these cleanup rules?',
    set: 'The cleanup rules are set.',
    waiting: 'The cleanup rules are not set. To set them, run the command again and confirm.',
  },
} as const satisfies Record<Confirmable, object>

const NO_RECORD =
  'This server is too old to track migrations, so each run reapplies the whole source configuration. Users are not migrated.'

const NO_USERS: UserPlan = { changes: [], lines: [], remarks: [], record: new Map() }

/** In the record, before the name of a user. */
const USER_KEY = 'users '

/** The other server. */
type Source = { readonly url: string; readonly users: readonly MigratedUser[] | undefined }

type StepsParts = {
  readonly url: string
  readonly input: RunInput
  readonly users: UserPlan
  readonly hasRecord: boolean
}

/** Brings a configuration to this server: first what needs no confirmation, and then the rest. */
export class ConfigurationSteps {
  readonly wanted: Configuration
  readonly first: RunPlan
  readonly users: UserPlan
  readonly remarks: readonly string[]
  readonly #url: string
  readonly #session: Session
  readonly #input: RunInput
  readonly #hasRecord: boolean
  #record: MigrationRecord

  private constructor({ url, input, users, hasRecord }: StepsParts, session: Session) {
    this.wanted = input.wanted
    this.first = planRun(input)
    this.users = users
    this.remarks = [...this.first.remarks, ...users.remarks, ...(hasRecord ? [] : [NO_RECORD])]
    this.#url = url
    this.#session = session
    this.#input = input
    this.#hasRecord = hasRecord
    this.#record = input.record
  }

  static async open(
    { url, users }: Source,
    wanted: Configuration,
    session: Session,
  ): Promise<Result<ConfigurationSteps, Failure>> {
    const state = await readServerState(session.server)
    if (!state.ok) return state
    const record = await readRecord(session.server, url)
    if (!record.ok) return record
    const variables = session.environment.env
    const input = { wanted, state: state.value, record: record.value ?? new Map(), variables }
    const hasRecord = record.value !== undefined
    const earlier = [...input.record]
      .filter(([key]) => key.startsWith(USER_KEY))
      .map(([key, groups]) => [key.slice(USER_KEY.length), groups] as const)
    const planned =
      users && hasRecord ? await planUsers(users, new Map(earlier), session.server) : ok(NO_USERS)
    if (!planned.ok) return planned
    return ok(new ConfigurationSteps({ url, input, users: planned.value, hasRecord }, session))
  }

  waitingLines(): readonly string[] {
    return (['restrictions', 'cleanup'] as const).flatMap((kind) => {
      const { changes } = planAfter(this.#input, this.first, kind)
      return changes.length === 0 ? [] : ['', TEXTS[kind].heading, ...linesOf(changes)]
    })
  }

  /** The links at which new users set their passwords go to `linksPath`. */
  async applyFirst(linksPath: string): Promise<Result<void, Failure>> {
    const applied = await this.#apply(this.first)
    if (!applied.ok) return applied
    const brought = await bringUsers(this.users, linksPath, this.#session)
    if (!brought.ok) return brought
    say(this.#session, brought.value)
    const users = [...this.users.record].map(([name, groups]) => [USER_KEY + name, groups] as const)
    return this.#remember(new Map([...this.#record, ...users]))
  }

  /** Shows the changes, with what clean-up rules would take, and makes them if somebody agrees. */
  async confirm(kind: Confirmable): Promise<Result<Confirmation, Failure>> {
    const session = this.#session
    const state = await readServerState(session.server)
    if (!state.ok) return state
    const plan = planRun({ ...this.#input, state: state.value, record: this.#record }, kind)
    if (plan.changes.length === 0) return ok('none')
    const shown = await showChanges(plan, session)
    if (!shown.ok) return shown
    say(session, ['', ...linesOf(shown.value)])
    if (!(await askYesNo(TEXTS[kind].question, session.environment))) {
      const commands = kind === 'cleanup' ? plan.changes.flatMap(commandOf) : []
      say(session, [TEXTS[kind].waiting, ...commands.map((command) => `  Or: ${command}`)])
      return ok('waiting')
    }
    const applied = await this.#apply(plan)
    if (!applied.ok) return applied
    say(session, [TEXTS[kind].set])
    return ok('set')
  }

  async #apply({ changes, record }: RunPlan): Promise<Result<void, Failure>> {
    const session = this.#session
    const applied = await applyChanges(changes, session, (text) => warn(session, text))
    if (!applied.ok) return applied
    // The users come after the grants, so the server has not seen their groups yet.
    const groups = this.users.changes.flatMap((user) => user.groups)
    const isPremature = (text: string) =>
      groups.some((group) => text.startsWith(`group:${group} matches nobody`))
    for (const warning of applied.value.warnings) {
      if (!isPremature(warning)) warn(session, warning)
    }
    say(session, signingSecretLines(applied.value.signingSecrets))
    return this.#remember(record)
  }

  async #remember(record: MigrationRecord): Promise<Result<void, Failure>> {
    const before = this.#record
    this.#record = record
    if (!this.#hasRecord) return ok(undefined)
    return updateRecord(this.#session.server, this.#url, before, record)
  }
}

/** The command that sets these clean-up rules, unless one is to be removed. */
function commandOf({ name, calls: [call] }: Change): readonly string[] {
  const settings = call?.kind === 'set-cleanup' ? Object.entries(call.settings) : []
  if (settings.length === 0 || settings.some(([, value]) => value === null)) return []
  const quotedFlags = settings.map(([key, value]) =>
    value === true ? `--${flagOf(key)}` : `--${flagOf(key)} ${shellWord(String(value))}`,
  )
  return [`aether repo set ${shellWord(name)} ${quotedFlags.join(' ')}`]
}

/** With `--json`, stdout is for the document. */
export function say({ json, environment }: Session, lines: readonly string[]): void {
  const stream = json ? environment.stderr : environment.stdout
  stream.write(lines.map((line) => `${line}\n`).join(''))
}
