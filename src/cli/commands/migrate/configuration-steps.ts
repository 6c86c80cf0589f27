import { flagOf } from '../../../api-types/repository-settings.ts'
import type { Preview } from '../../../base/confirm-plan.ts'
import { ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { Failure } from '../../../client/failure.ts'
import { applyChanges } from '../../../configuration/apply.ts'
import { linesOf } from '../../../configuration/change-lines.ts'
import type { Configuration } from '../../../configuration/configuration.ts'
import type { Change } from '../../../configuration/plan.ts'
import { readServerState } from '../../../configuration/server-state.ts'
import {
  applyUserPlan,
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
import { promptYesNo } from '../../input/prompt.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { applyOutput, requirePrivateOutput } from '../config/config.ts'
import { showChanges } from '../config/show-plan.ts'

/**
 * The outcome of changes that need confirmation: there are none, they were applied (`set`), or the
 * user has not confirmed them (`waiting`).
 */
export type Confirmation = 'none' | 'set' | 'waiting'

export const TEXTS = {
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

const NO_USERS: UserPlan = { changes: [], lines: [], remarks: [], record: new Map() }

/** Prefix of user keys in the migration record. */
const USER_KEY_PREFIX = 'users '

/** The source server of the migration. */
type SourceServer = { readonly url: string; readonly users: readonly MigratedUser[] | undefined }

type StepsOptions = {
  readonly url: string
  readonly input: RunInput
  readonly users: UserPlan
}

/**
 * Applies a migrated configuration in steps: first the changes that need no confirmation, and then
 * the changes that do.
 */
export class ConfigurationSteps {
  readonly wanted: Configuration
  readonly first: RunPlan
  readonly users: UserPlan
  readonly remarks: readonly string[]
  readonly signingSecrets: Record<string, string> = {}
  readonly #url: string
  readonly #session: Session
  readonly #input: RunInput
  #record: MigrationRecord

  private constructor({ url, input, users }: StepsOptions, session: Session) {
    this.wanted = input.wanted
    this.first = planRun(input)
    this.users = users
    this.remarks = [...this.first.remarks, ...users.remarks]
    this.#url = url
    this.#session = session
    this.#input = input
    this.#record = input.record
  }

  static async open(
    { url, users }: SourceServer,
    wanted: Configuration,
    session: Session,
  ): Promise<Result<ConfigurationSteps, Failure>> {
    const state = await readServerState(session.server)
    if (!state.ok) return state
    const record = await readRecord(session.server, url)
    if (!record.ok) return record
    const variables = session.environment.env
    const input = { wanted, state: state.value, record: record.value, variables }
    const recordedUsers = [...input.record]
      .filter(([key]) => key.startsWith(USER_KEY_PREFIX))
      .map(([key, groups]) => [key.slice(USER_KEY_PREFIX.length), groups] as const)
    const planned = users
      ? await planUsers(users, new Map(recordedUsers), session.server)
      : ok(NO_USERS)
    if (!planned.ok) return planned
    return ok(new ConfigurationSteps({ url, input, users: planned.value }, session))
  }

  waitingLines(): readonly string[] {
    return (['restrictions', 'cleanup'] as const).flatMap((kind) => {
      const { changes } = planAfter(this.#input, this.first, kind)
      return changes.length === 0 ? [] : ['', TEXTS[kind].heading, ...linesOf(changes)]
    })
  }

  /**
   * Applies the changes that need no confirmation, and migrates the users. Writes the password
   * setup links of new users to `linksPath`.
   */
  async applyFirst(linksPath: string): Promise<Result<void, Failure>> {
    const applied = await this.#apply(this.first)
    if (!applied.ok) return applied
    const migrated = await applyUserPlan(this.users, linksPath, this.#session)
    if (!migrated.ok) return migrated
    printLines(this.#session, migrated.value)
    const users = [...this.users.record].map(
      ([name, groups]) => [USER_KEY_PREFIX + name, groups] as const,
    )
    return this.#saveRecord(new Map([...this.#record, ...users]))
  }

  /**
   * Shows the changes of one kind, including what cleanup rules would delete, and applies them if
   * the user confirms.
   */
  async confirm(kind: Confirmable): Promise<Result<Confirmation, Failure>> {
    const session = this.#session
    const state = await readServerState(session.server)
    if (!state.ok) return state
    const plan = planRun({ ...this.#input, state: state.value, record: this.#record }, kind)
    if (plan.changes.length === 0) return ok('none')
    const previews = new Map<string, Preview>()
    const shown = await showChanges(plan, session, { previews })
    if (!shown.ok) return shown
    printLines(session, ['', ...linesOf(shown.value)])
    if (!(await promptYesNo(TEXTS[kind].question, session.environment))) {
      const commands = kind === 'cleanup' ? plan.changes.flatMap(cleanupCommandsFor) : []
      printLines(session, [TEXTS[kind].waiting, ...commands.map((command) => `  Or: ${command}`)])
      return ok('waiting')
    }
    const changes = plan.changes.map((change) => ({
      ...change,
      calls: change.calls.map((call) => ({ ...call, plan: previews.get(change.name)?.plan })),
    }))
    const applied = await this.#apply({ ...plan, changes })
    if (!applied.ok) return applied
    printLines(session, [TEXTS[kind].set])
    return ok('set')
  }

  async #apply({ changes, record }: RunPlan): Promise<Result<void, Failure>> {
    const session = this.#session
    // Users are created after the grants. Suppress the warning that a group has no members for the
    // groups that these users will join.
    const futureSubjects = this.users.changes.flatMap((user) =>
      user.groups.map((group) => `group:${group}`),
    )
    const isPrivate = requirePrivateOutput(changes, session)
    if (!isPrivate.ok) return isPrivate
    const output = applyOutput(session, this.signingSecrets)
    const applied = await applyChanges(changes, session, output, futureSubjects)
    if (!applied.ok) return applied
    for (const warning of applied.value.warnings) warn(session, warning)
    return this.#saveRecord(record)
  }

  async #saveRecord(record: MigrationRecord): Promise<Result<void, Failure>> {
    const before = this.#record
    this.#record = record
    return updateRecord(this.#session.server, this.#url, before, record)
  }
}

/**
 * Returns the `aether repo set` command for a change of cleanup rules. Returns an empty list for
 * any other change, and for a change that removes a rule.
 */
function cleanupCommandsFor({ name, calls: [call] }: Change): readonly string[] {
  const settings = call?.kind === 'set-cleanup' ? Object.entries(call.settings) : []
  if (settings.length === 0 || settings.some(([, value]) => value === null)) return []
  const quotedFlags = settings.map(([key, value]) =>
    value === true ? `--${flagOf(key)}` : `--${flagOf(key)} ${shellWord(String(value))}`,
  )
  return [`aether repo set ${shellWord(name)} ${quotedFlags.join(' ')}`]
}

/** Prints lines to stdout, or to stderr with `--json`, which reserves stdout for the result. */
export function printLines({ json, environment }: Session, lines: readonly string[]): void {
  const stream = json ? environment.stderr : environment.stdout
  stream.write(lines.map((line) => `${line}\n`).join(''))
}
