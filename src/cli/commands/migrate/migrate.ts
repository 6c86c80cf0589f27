/** `aether migrate`: plan, ask, configure, copy and compare; only then the clean-up rules. */

import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { hasRules } from '../../../maven/index.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { askYesNo } from '../../input/prompt.ts'
import { type Failure, refused } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { applyChanges, signingSecretLines } from '../config/apply.ts'
import { planFile } from '../config/config.ts'
import { type RepositoryEntry, resolveSecret, variableOf } from '../config/configuration.ts'
import { CLEANUP_SETTINGS, isCleanup, type Plan, planChanges } from '../config/plan.ts'
import { readServerState } from '../config/server-state.ts'
import { linesOf, type ShownChange, showChanges } from '../config/show-plan.ts'
import { importFrom } from '../import/command.ts'
import { translateCatalog } from './catalog.ts'
import { translateNexus } from './nexus.ts'
import { readNexus } from './nexus-api.ts'
import { OtherServer } from './other-server.ts'
import { remarksOnTarget } from './target-remarks.ts'
import type { Translation } from './translation.ts'
import { writeFiles } from './written-files.ts'

export type MigrateFlags = {
  readonly user?: string
  readonly file?: string
  readonly dryRun?: boolean
  readonly yes?: boolean
}

export async function migrate(url: string, flags: MigrateFlags, session: Session): Outcome {
  const other = await OtherServer.open(url, flags.user, session.environment)
  if (!other.ok) return other
  const translation = await translate(other.value, session)
  if (!translation.ok) return translation
  const path = flags.file ?? `${new URL(other.value.url).hostname.replace(/[^\w.-]/g, '')}.toml`
  const written = await writeFiles(path, translation.value, session)
  if (!written.ok) return written
  const plan = await planWithKnownSecrets(path, session)
  if (!plan.ok) return plan
  const first = withoutUnconfirmedRules(plan.value, session)
  const shown = await showPlan(translation.value, plan.value, first, session)
  if (!shown.ok) return shown
  say(session, ['', ...written.value])
  const data = { file: path, ...shown.value }
  if (flags.dryRun) return ok({ data, text: 'Nothing was changed.' })
  const question = `Make ${showCount(first.changes.length, 'change')} and copy the files?`
  if (!flags.yes && !(await askYesNo(question, session.environment))) {
    const next =
      'Edit the file if you like, and run the command again. --yes begins without asking.'
    return err({ ...refused('nothing was changed', next), data })
  }
  const applied = await applyChanges(first.changes, session)
  if (!applied.ok) return applied
  say(session, signingSecretLines(applied.value.signingSecrets))
  const copied = await copyFiles(other.value, translation.value, plan.value, session)
  if (!copied.ok) return err({ ...copied.error, data: { ...data, copy: copied.error.data } })
  say(session, [copied.value.text])
  const cleanup = await confirmCleanup(path, session)
  if (!cleanup.ok) return cleanup
  const text = [
    cleanup.value.text,
    `${path} has the configuration, and at its top what differs.`,
    'Run the command again right before you switch builds over: it copies only what is new.',
  ]
  const cleanupRules = cleanup.value.state
  return ok({
    data: { ...data, copy: copied.value.data, cleanupRules },
    text: text.join('\n').trim(),
  })
}

async function translate(
  other: OtherServer,
  session: Session,
): Promise<Result<Translation, Failure>> {
  const target = await readServerState(session.server)
  if (!target.ok) return target
  // Only Nexus answers this with nothing. Other servers have a page for any path.
  const status = await other.get('service/rest/v1/status')
  if (!status.ok) return status
  if (status.value.status !== 200 || status.value.body.length > 0) {
    return translateCatalog(other, target.value)
  }
  const nexus = await readNexus(other)
  if (!nexus.ok) return nexus
  const translated = translateNexus(nexus.value, target.value, other.user)
  if (!translated.ok || translated.value.repositories.size > 0) return translated
  return err(refused(`${other.url} has no Maven repository that is online`))
}

/** Prints the changes before the copy (`first`), the rules that wait, and what differs. */
async function showPlan(
  { names, remarks: ofSource }: Translation,
  plan: RemarkedPlan,
  first: Plan,
  session: Session,
): Promise<Result<{ changes: readonly ShownChange[]; remarks: readonly string[] }, Failure>> {
  const { repositories } = plan.file
  const ofTarget = await remarksOnTarget(plan, session.server)
  if (!ofTarget.ok) return ofTarget
  const shown = await showChanges(first, session)
  if (!shown.ok) return shown
  const uncopied = [...names]
    .filter(([, here]) => !repositories.has(here))
    .map(([name]) => `${name} is left out, since the file does not name it.`)
  const remarks = [...ofSource, ...uncopied, ...plan.remarks, ...ofTarget.value]
  const later = plan.changes.filter(
    (it) => isCleanup(it) && hasRules(repositories.get(it.name) ?? {}),
  )
  say(session, linesOf(shown.value))
  if (later.length > 0)
    say(session, ['', 'After the copy, and only if you confirm:', ...linesOf(later)])
  say(session, ['', 'What differs, and what to do:', ...remarks.flatMap(bulleted)])
  return ok({ changes: shown.value, remarks })
}

type RemarkedPlan = Plan & { readonly remarks: readonly string[] }

/** Nexus tells no password. A proxy whose password is missing is made without its login. */
async function planWithKnownSecrets(
  path: string,
  session: Session,
): Promise<Result<RemarkedPlan, Failure>> {
  const plan = await planFile(path, { prune: false, needsSecrets: false }, session)
  if (!plan.ok) return plan
  const { state } = plan.value
  const file = { ...plan.value.file, repositories: new Map(plan.value.file.repositories) }
  const variables = session.environment.env
  const remarks: string[] = []
  for (const [
    name,
    { password, username: _, bearer: __, header: ___, ...others },
  ] of file.repositories) {
    if (password === undefined || resolveSecret(password, variables) !== undefined) continue
    if (state.repositories.get(name)?.password !== undefined) continue
    file.repositories.set(name, others)
    remarks.push(
      `${name}: its upstream gets no login until you run the command again with the password in ${variableOf(password)}.`,
    )
  }
  return ok({
    file,
    state,
    remarks,
    changes: planChanges(file, state, { prune: false, variables }),
  })
}

/** The plan up to the copy. Other rules than the file's go first: they would take copied files. */
function withoutUnconfirmedRules({ file, state, changes }: Plan, { environment }: Session): Plan {
  const repositories = new Map(file.repositories)
  for (const { name } of changes.filter(isCleanup)) {
    const kept = Object.entries(repositories.get(name) ?? {}).filter(
      ([key]) => !CLEANUP_SETTINGS.has(key),
    )
    repositories.set(name, Object.fromEntries(kept) as RepositoryEntry)
  }
  const wanted = { ...file, repositories }
  const options = { prune: false, variables: environment.env }
  return { file: wanted, state, changes: planChanges(wanted, state, options) }
}

/** A repository that was taken out of the file is not copied. */
function copyFiles(
  other: OtherServer,
  { names }: Translation,
  { file }: Plan,
  session: Session,
): Outcome {
  const isStore = (name: string) => (file.repositories.get(name)?.type ?? 'group') !== 'group'
  const repositories = new Map([...names].filter(([, here]) => isStore(here)))
  const { url, authorization } = other
  const flags = { repositories, ...(authorization !== undefined && { authorization }) }
  return importFrom(url, flags, { ...session, repository: undefined, repositories: [] })
}

type Cleanup = { readonly state: 'none' | 'set' | 'waiting'; readonly text: string }

/** Shows what the rules would take of the copied files, and sets them if somebody agrees. */
async function confirmCleanup(path: string, session: Session): Promise<Result<Cleanup, Failure>> {
  const plan = await planWithKnownSecrets(path, session)
  if (!plan.ok) return plan
  const changes = plan.value.changes.filter(isCleanup)
  if (changes.length === 0) return ok({ state: 'none', text: '' })
  const shown = await showChanges({ ...plan.value, changes }, session)
  if (!shown.ok) return shown
  say(session, ['', ...linesOf(shown.value)])
  if (!(await askYesNo('Set these clean-up rules?', session.environment))) {
    const text = `The clean-up rules are not set. Confirm them in the next run, or: aether config apply ${shellWord(path)}`
    return ok({ state: 'waiting', text })
  }
  const applied = await applyChanges(changes, session)
  return applied.ok ? ok({ state: 'set', text: 'The clean-up rules are set.' }) : applied
}

function bulleted(remark: string): readonly string[] {
  return remark.split('\n').map((line, at) => `${at === 0 ? '-' : ' '} ${plain(line)}`)
}

/** With `--json`, stdout is for the document. */
function say({ json, environment }: Session, lines: readonly string[]): void {
  const stream = json ? environment.stderr : environment.stdout
  stream.write(lines.map((line) => `${line}\n`).join(''))
}
