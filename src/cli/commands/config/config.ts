/** `aether config export`, `plan` and `apply`. These commands use only the management API. */
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { TomlFile, withoutExcerpt } from '../../../base/toml.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { type ApplyOutput, applyChanges } from '../../../configuration/apply.ts'
import { headingOf, linesOf, NOUNS } from '../../../configuration/change-lines.ts'
import { type CheckOptions, PlanCheck } from '../../../configuration/check.ts'
import { resolveSecret, type Section } from '../../../configuration/configuration.ts'
import {
  type Change,
  type Plan,
  passwordChanges,
  planChanges,
  prunableNames,
} from '../../../configuration/plan.ts'
import { ConfigurationFile, type FileFault } from '../../../configuration/read-file.ts'
import { readServerState } from '../../../configuration/server-state.ts'
import { tablesOf, writeConfiguration } from '../../../configuration/write-file.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { confirmAccessChange } from '../access/lockout.ts'
import { showChanges } from './show-plan.ts'

export type ConfigFlags = { readonly prune?: boolean; readonly inherit?: boolean }

/** Exit code of `plan` when the server differs from the file. Codes 1 to 3 mean errors. */
const DRIFT_EXIT_CODE = 4

const HEADER = '# Aether server configuration. To preview changes: aether config plan <file>'

export async function configExport({ server }: Session): CommandOutcome {
  const state = await readServerState(server)
  if (!state.ok) return state
  const { repositories, declared } = state.value
  const undeclared = new Map([...repositories].filter(([name]) => !declared.has(name)))
  const configuration = { ...state.value, repositories: undeclared }
  const text = `${HEADER}\n\n${writeConfiguration(configuration)}`
  return ok({ data: tablesOf(configuration), text })
}

export async function configPlan(
  path: string,
  flags: ConfigFlags,
  session: Session,
): CommandOutcome {
  const prune = flags.prune === true
  const plan = await planFile(path, { prune, needsSecrets: false }, session)
  if (!plan.ok) return plan
  for (const warning of plan.value.warnings ?? []) warn(session, warning)
  const shown = await showChanges(plan.value, session, { mayInherit: true })
  if (!shown.ok) return shown
  const changes = shown.value
  const applyCommand = `aether config apply ${shellWord(path)}${prune ? ' --prune' : ''}`
  const pronoun = changes.length === 1 ? 'it' : 'them'
  const summary =
    changes.length === 0
      ? `The server matches ${path}.`
      : `${showCount(changes.length, 'change')}. To apply ${pronoun}: ${applyCommand}`
  const lines = [...linesOf(changes), summary, ...comparisonNotes(plan.value, prune, session)]
  const exitCode = changes.length === 0 ? 0 : DRIFT_EXIT_CODE
  return ok({ data: { changes }, text: lines.join('\n'), exitCode })
}

export async function configApply(
  path: string,
  flags: ConfigFlags,
  session: Session,
): CommandOutcome {
  const inherit = flags.inherit === true
  const options = { prune: flags.prune === true, inherit, needsSecrets: true }
  const plan = await planFile(path, options, session)
  if (!plan.ok) return plan
  for (const warning of plan.value.warnings ?? []) warn(session, warning)
  const shown = await showChanges(plan.value, session, { mayInherit: inherit })
  if (!shown.ok) return shown
  const isPrivate = requirePrivateOutput(plan.value.changes, session)
  if (!isPrivate.ok) return isPrivate
  const calls = plan.value.changes.flatMap((change) => change.calls)
  const grants = calls.flatMap((call) => (call.kind === 'revoke' ? call.grant : []))
  const confirmed = await confirmAccessChange({ kind: 'revoke-grants', grants }, session)
  if (!confirmed.ok) return confirmed
  const signingSecrets: Record<string, string> = {}
  const passwords = passwordChanges(plan.value, session.environment.env)
  const output = applyOutput(session, signingSecrets)
  const applied = await applyChanges([...passwords, ...plan.value.changes], session, output)
  if (!applied.ok) return err({ ...applied.error, data: { ...applied.error.data, signingSecrets } })
  for (const warning of applied.value.warnings) warn(session, warning)
  const changes = shown.value
  const sent = passwords.map(({ name }) => name)
  const lines = [...sent.map((name) => `Stored the password of ${name}.`), ...linesOf(changes)]
  const data = { changes, signingSecrets }
  const remainingPlan = changes.length === 0 ? plan : await planFile(path, options, session)
  if (!remainingPlan.ok) {
    const errorLines = remainingPlan.error.lines ?? []
    return err({ ...remainingPlan.error, lines: [...lines, ...errorLines], data })
  }
  const [remainingChange] = remainingPlan.value.changes
  if (remainingChange !== undefined) {
    const message = `the server still differs from ${path}: ${headingOf(remainingChange)}`
    const next = 'Someone else may be changing the server configuration. Run the command again.'
    return err({ ...refused(message, next), lines, data })
  }
  const summaryPrefix = changes.length === 0 ? '' : `Made ${showCount(changes.length, 'change')}. `
  lines.push(
    `${summaryPrefix}The server matches ${path}.`,
    ...comparisonNotes(remainingPlan.value, options.prune, session, sent),
  )
  return ok({ data, text: lines.join('\n') })
}

/** Prints each signing secret to stdout, and saves it in `signingSecrets` for `--json`. */
export function applyOutput(session: Session, signingSecrets: Record<string, string>): ApplyOutput {
  return {
    warn: (text) => warn(session, text),
    // A secret never becomes a line of a failure, which goes to stderr and so into logs.
    onSecret(webhook, secret) {
      signingSecrets[webhook] = secret
      const line = `The signing secret of the webhook ${webhook}, shown only once: ${secret}\n`
      if (!session.json) session.environment.stdout.write(line)
    },
  }
}

/** Refuses to create a webhook if its signing secret could end up in a log. */
export function requirePrivateOutput(
  changes: readonly Change[],
  { json, environment }: Session,
): Result<void, Failure> {
  const webhooks = changes.filter(({ calls }) => calls.some(({ kind }) => kind === 'add-webhook'))
  if (webhooks.length === 0 || json || environment.stdout.isTTY) return ok(undefined)
  const message = `cannot ${webhooks.map(headingOf).join(', ')}: a new signing secret is printed only to a terminal or with --json`
  const next = `${UNCHANGED} Run this in a terminal, or add --json and redirect the output to a file.`
  return err(refused(message, next))
}

/**
 * Compares the file with the server, and returns the changes to apply. If the file is invalid, the
 * failure lists every error with its line number.
 */
export async function planFile(
  path: string,
  { prune, ...given }: Omit<CheckOptions, 'variables'>,
  { server, environment }: Session,
): Promise<Result<Plan, Failure>> {
  const bytes = await readFile(resolve(environment.cwd, path)).then(ok, err)
  if (!bytes.ok) return err(fileFailure(path, bytes.error))
  const toml = TomlFile.read(bytes.value)
  if (!toml.ok) {
    return err(refused(`${path}:${toml.error.line}: ${withoutExcerpt(toml.error)}`, UNCHANGED))
  }
  const file = new ConfigurationFile(toml.value.table)
  const state = await readServerState(server)
  if (!state.ok) return state
  // Don't prune if a whole section is invalid: all of its entries would be planned for removal. An
  // error in a single entry has a path of at least two keys.
  const areSectionsValid = file.faults.every((fault) => fault.path.length > 1)
  const options = { ...given, prune: prune && areSectionsValid, variables: environment.env }
  const changes = planChanges(file, state.value, options)
  const faults = [...file.faults, ...new PlanCheck(file, state.value, options).findFaults(changes)]
  const warnings = formatWithLineNumbers(path, toml.value, file.warnings).map((line) => line.trim())
  if (faults.length === 0) return ok({ file, state: state.value, changes, warnings })
  const lines = formatWithLineNumbers(path, toml.value, faults)
  return err({ ...refused(`${path} has ${showCount(lines.length, 'error')}`, UNCHANGED), lines })
}

const UNCHANGED = 'Nothing was changed.'

/** Line number of an error or warning that belongs to no line. These are listed first. */
const NO_LINE = 0

function formatWithLineNumbers(
  path: string,
  toml: TomlFile,
  faults: readonly FileFault[],
): readonly string[] {
  const located = faults.map(({ path: keyPath, message }) => {
    const line = keyPath.length === 0 ? NO_LINE : toml.lineOf(keyPath)
    return { line, message: plain(message) }
  })
  const lines = located
    .sort((a, b) => a.line - b.line)
    .map(({ line, message }) => {
      const location = line === NO_LINE ? path : `${path}:${line}`
      return `  ${location}: ${message}`
    })
  return [...new Set(lines)]
}

/**
 * Returns notes on what the comparison left out: server entries that are not in the file, and
 * secrets that cannot be compared.
 */
function comparisonNotes(
  { file, state }: Plan,
  prune: boolean,
  session: Session,
  sentPasswords: readonly string[] = [],
): readonly string[] {
  const unlisted = (Object.keys(NOUNS) as Section[]).flatMap((section) => {
    const count = prune ? 0 : prunableNames(section, file, state).length
    const plural = section === 'repositories' ? section : undefined
    return count === 0 ? [] : [showCount(count, NOUNS[section], plural)]
  })
  const passwords = [...file.repositories]
    .filter(([name, { password }]) => password && state.repositories.get(name)?.password)
    .filter(([name]) => !sentPasswords.includes(name))
    .map(([name]) => `the password of ${name}`)
  const urls = [...file.webhooks]
    .filter(([name]) => state.webhooks.has(name))
    .filter(([name, { url }]) => {
      const isComparable =
        state.webhookDigests.get(name) && resolveSecret(url, session.environment.env)
      return !isComparable
    })
    .map(([name]) => `the URL of the webhook ${name}`)
  const secrets = [...passwords, ...urls]
  const notes: string[] = []
  if (unlisted.length > 0) {
    notes.push(
      `Kept on the server, although not in the file (--prune removes them): ${unlisted.join(', ')}.`,
    )
  }
  if (secrets.length > 0) notes.push(`Not compared: ${secrets.join(', ')}.`)
  return notes
}
