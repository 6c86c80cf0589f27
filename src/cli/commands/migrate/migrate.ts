/** `aether migrate`: plan, ask, configure, copy and compare; only then the clean-up rules. */

import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { linesOf } from '../../../configuration/change-lines.ts'
import { readServerState } from '../../../configuration/server-state.ts'
import { type Product, translateCatalog } from '../../../migration/catalog.ts'
import { AnswerComparison, linesOfAnswers } from '../../../migration/comparison/answers.ts'
import { OwnReads } from '../../../migration/comparison/own-reads.ts'
import { requestsFor } from '../../../migration/comparison/questions.ts'
import { type Endpoint, endpointsOf } from '../../../migration/endpoints.ts'
import { leftoverLine, readAccepted } from '../../../migration/import/leftovers.ts'
import type { Source } from '../../../migration/import/source.ts'
import { sourceAt } from '../../../migration/import/sources.ts'
import { StoredFiles } from '../../../migration/import/stored-files.ts'
import { Inventory } from '../../../migration/inventory.ts'
import { readNexus } from '../../../migration/nexus/api.ts'
import { listOtherFormats } from '../../../migration/nexus/other-formats.ts'
import { translateNexus } from '../../../migration/nexus/translate.ts'
import { OtherServer } from '../../../migration/other-server.ts'
import {
  fittedToContent,
  remarksOnClaims,
  remarksOnRealm,
  someLines,
} from '../../../migration/stricter.ts'
import { remarksOnTarget } from '../../../migration/target-remarks.ts'
import type { Translation } from '../../../migration/translation.ts'
import { remarksOnExclusive, remarksOnUpstreams } from '../../../migration/upstream-remarks.ts'
import { besideFile, writeFiles } from '../../../migration/written-files.ts'
import { askLine, askYesNo } from '../../input/prompt.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { showChanges } from '../config/show-plan.ts'
import { importSource } from '../import/command.ts'
import { ImportProgress } from '../import/progress.ts'
import { ConfigurationSteps, say } from './configuration-steps.ts'
import { withEdits } from './file-edits.ts'
import { replay } from './replay.ts'

export type MigrateFlags = {
  readonly user?: string
  readonly file?: string
  readonly dryRun?: boolean
  readonly yes?: boolean
  readonly acceptLeftovers?: string
  readonly replay?: readonly string[]
}

type Translated = { readonly product: Product; readonly translation: Translation }

export async function migrate(url: string, flags: MigrateFlags, session: Session): Outcome {
  const other = await OtherServer.open(url, flags.user, session.environment, (question) =>
    askLine(question, session.environment, { isSecret: true }),
  )
  if (flags.replay !== undefined) {
    // A replay also works after Nexus has been shut down.
    return replay(flags.replay, other.ok ? await listOtherFormats(other.value) : [], session)
  }
  if (!other.ok) return other
  const translated = await translate(other.value, session)
  if (!translated.ok) return translated
  // A repository of another server has no meaning for `--repository`.
  const own = { ...session, repository: undefined, repositories: [] }
  using migration = new Migration(other.value, translated.value, flags, own)
  return await migration.run()
}

async function translate(
  other: OtherServer,
  session: Session,
): Promise<Result<Translated, Failure>> {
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
  const translation = translateNexus(nexus.value, target.value, other.user)
  if (!translation.ok) return translation
  if (translation.value.repositories.size > 0) {
    return ok({ product: 'Nexus', translation: translation.value })
  }
  return err(refused(`${other.url} has no online Maven repositories`))
}

/** What is known of both servers before anything is changed. */
type Survey = {
  readonly steps: ConfigurationSteps
  readonly translation: Translation
  readonly source: Source
  /** The names here of the repositories that are copied, by their names there. */
  readonly copied: ReadonlyMap<string, string>
  readonly inventory: Inventory
  readonly endpoints: readonly Endpoint[]
  /** The requests that listing the files has taken. */
  readonly listings: number
  readonly written: readonly string[]
}

class Migration implements Disposable {
  readonly #other: OtherServer
  readonly #translated: Translated
  readonly #flags: MigrateFlags
  readonly #session: Session
  readonly #path: string
  #source: Source | undefined

  constructor(other: OtherServer, translated: Translated, flags: MigrateFlags, session: Session) {
    this.#other = other
    this.#translated = translated
    this.#flags = flags
    this.#session = session
    this.#path = flags.file ?? `${new URL(other.url).hostname.replace(/[^\w.-]/g, '')}.toml`
  }

  [Symbol.dispose](): void {
    this.#source?.close?.()
  }

  async run(): Outcome {
    const session = this.#session
    const survey = await this.#survey()
    if (!survey.ok) return survey
    const { steps } = survey.value
    const shown = await this.#showPlan(survey.value)
    if (!shown.ok) return shown
    const planned = { file: this.#path, ...shown.value }
    if (this.#flags.dryRun) return ok({ data: planned, text: 'Nothing was changed.' })
    const question = `Make ${showCount(steps.first.changes.length + steps.users.changes.length, 'change')} and copy the files?`
    if (!this.#flags.yes && !(await askYesNo(question, session.environment))) {
      const next =
        'Edit the file if needed, then run the command again. --yes skips the confirmation.'
      return err({ ...refused('nothing was changed', next), data: planned })
    }
    const applied = await steps.applyFirst(besideFile(this.#path, 'links.txt'))
    if (!applied.ok) return applied
    const restrictions = await steps.confirm('restrictions')
    if (!restrictions.ok) return restrictions
    const copied = await this.#copy(survey.value)
    const copy = copied.ok ? copied.value.data : copied.error.data
    const data = { ...planned, restrictions: restrictions.value, copy }
    if (copied.ok) say(session, [copied.value.text])
    // Leftovers do not keep the rest from being compared.
    else if (Object(copy).comparison === undefined) return err({ ...copied.error, data })
    const answers = await this.#compareAnswers(survey.value)
    if (!answers.ok) return answers
    if (!copied.ok) return err({ ...copied.error, data: { ...data, ...answers.value } })
    const cleanup = await steps.confirm('cleanup')
    if (!cleanup.ok) return cleanup
    const text = [
      `${this.#path} contains the configuration. Differences from the source server are listed at the top.`,
      'Run the command again right before you switch builds over: it copies only what is new.',
    ]
    return ok({
      data: { ...data, ...answers.value, cleanupRules: cleanup.value },
      text: text.join('\n'),
    })
  }

  async #survey(): Promise<Result<Survey, Failure>> {
    const session = this.#session
    const { url, remote } = this.#other
    const original = this.#translated.translation
    const before = await this.#configure(original)
    if (!before.ok) return before
    const { file, state } = before.value.steps.first
    const isStore = (name: string) => (file.repositories.get(name)?.type ?? 'group') !== 'group'
    const copied = new Map([...original.names].filter(([, here]) => isStore(here)))
    const requestsBefore = remote.requests
    const source = await sourceAt(url, { remote, repositories: copied }, session)
    if (!source.ok) return source
    this.#source = source.value
    const existing = new Map([...copied].filter(([, here]) => state.repositories.has(here)))
    const inventory = await this.#takeInventory(source.value, existing)
    if (!inventory.ok) return inventory
    const translation = fittedToContent(original, inventory.value)
    const isSame = translation.remarks.length === original.remarks.length
    const after = isSame ? before : await this.#configure(translation)
    if (!after.ok) return after
    return ok({
      ...after.value,
      translation,
      source: source.value,
      copied,
      inventory: inventory.value,
      endpoints: endpointsOf(translation, inventory.value, (name) => file.repositories.has(name)),
      listings: remote.requests - requestsBefore,
    })
  }

  /** Writes the files, and plans from them. */
  async #configure(
    translation: Translation,
  ): Promise<Result<Pick<Survey, 'steps' | 'written'>, Failure>> {
    const written = await writeFiles(this.#path, translation, this.#session)
    if (!written.ok) return written
    const wanted = await withEdits(translation, this.#path, this.#session)
    if (!wanted.ok) return wanted
    const source = { url: this.#other.url, users: translation.users }
    const steps = await ConfigurationSteps.open(source, wanted.value, this.#session)
    return steps.ok ? ok({ steps: steps.value, written: written.value }) : steps
  }

  async #takeInventory(
    source: Source,
    existing: ReadonlyMap<string, string>,
  ): Promise<Result<Inventory, Failure>> {
    const opened = await StoredFiles.open(this.#session.server)
    if (!opened.ok) return opened
    const stored = typeof opened.value === 'string' ? undefined : opened.value
    const progress = new ImportProgress(this.#session)
    const show = (files: number) => progress.show(files)
    progress.begin('listing')
    try {
      progress.total = await source.list?.(show)
      const { whyWithheld } = this.#translated.translation
      return ok(await Inventory.take(source, stored, existing, whyWithheld, show))
    } catch (error) {
      return err(fileFailure(`cannot write the file list to ${tmpdir()}`, error))
    } finally {
      progress.clear()
    }
  }

  /** Prints the changes before the copy, those that wait, what differs, and the load. */
  async #showPlan(survey: Survey): Promise<Result<object, Failure>> {
    const session = this.#session
    const { steps, written } = survey
    const remarks = await this.#remarks(survey)
    if (!remarks.ok) return remarks
    const shown = await showChanges(steps.first, session)
    if (!shown.ok) return shown
    const requests = requestsToCome(survey)
    say(session, [
      ...linesOf(shown.value),
      ...steps.users.lines,
      ...steps.waitingLines(),
      '',
      'Differences from the source server, and what to do:',
      ...remarks.value.flatMap(bulleted),
      '',
      ...this.#loadLines(survey, requests),
      ...written,
    ])
    return ok({
      changes: shown.value,
      users: steps.users.changes,
      remarks: remarks.value,
      requests,
    })
  }

  async #remarks(survey: Survey): Promise<Result<readonly string[], Failure>> {
    const { server } = this.#session
    const { steps, translation, endpoints, inventory } = survey
    const { file, state } = steps.first
    const ofTarget = await remarksOnTarget(steps.first, server)
    if (!ofTarget.ok) return ofTarget
    const ofLeftovers = await this.#remarksOnLeftovers(inventory)
    if (!ofLeftovers.ok) return ofLeftovers
    const uncopied = [...translation.names]
      .filter(([, here]) => !steps.wanted.repositories.has(here))
      .map(([name]) => `${name} is skipped, because it is not in ${this.#path}.`)
    return ok([
      ...translation.remarks,
      ...uncopied,
      ...steps.remarks,
      ...(await remarksOnClaims(endpoints, server)),
      ...(await remarksOnUpstreams(
        endpoints,
        file.repositories,
        state.repositories,
        this.#session,
      )),
      ...remarksOnExclusive(endpoints, file.repositories, state.repositories),
      ...(await remarksOnRealm(this.#translated.product, server)),
      ...ofLeftovers.value,
      ...ofTarget.value,
    ])
  }

  async #remarksOnLeftovers(inventory: Inventory): Promise<Result<readonly string[], Failure>> {
    const accepted = await readAccepted(this.#flags.acceptLeftovers, this.#session.environment.cwd)
    if (!accepted.ok) return accepted
    const { leftovers, leftoverFiles } = inventory
    const open = leftovers.filter(({ place }) => !accepted.value(place))
    const count = leftoverFiles - leftovers.length + open.length
    if (count === 0) return ok([])
    const lines = open.map(({ place, why }) => leftoverLine(place, why))
    const head = `${showCount(count, 'file')} cannot be copied. Fix them on the source server, or skip them with --accept-leftovers after the copy:`
    return ok([[head, ...someLines(lines, count)].join('\n')])
  }

  #loadLines({ inventory }: Survey, requests: number): readonly string[] {
    const { product } = this.#translated
    const made = this.#other.remote.requests
    return [
      `${product} has ${showCount(inventory.files, 'file')}. Planning the migration sent ${showCount(made, 'request')} to that server. Copying and comparing the files will send about ${requests} more requests.`,
      ...(product === 'Nexus' ? [DAILY_LIMIT] : []),
    ]
  }

  /** Names the files that stay behind in a file, by which they can be accepted. */
  async #copy({ source, copied }: Survey): Outcome {
    const { acceptLeftovers } = this.#flags
    const flags = { repositories: copied, acceptLeftovers }
    const done = await importSource(this.#other.url, source, flags, this.#session)
    const missing: readonly { file: string; why: string }[] = done.ok
      ? []
      : (Object(done.error.data).missing ?? [])
    if (done.ok || missing.length === 0 || acceptLeftovers !== undefined) return done
    const path = besideFile(this.#path, 'leftovers.txt')
    const text = missing.map(({ file, why }) => `${leftoverLine(file, why)}\n`).join('')
    const { cwd } = this.#session.environment
    const written = await writeFile(resolve(cwd, path), text).then(ok, err)
    if (!written.ok) return done
    return err({
      ...done.error,
      next: done.error.next?.replace(
        /copy their lines .*/,
        `add: --accept-leftovers ${shellWord(path)}`,
      ),
    })
  }

  async #compareAnswers({ endpoints, steps }: Survey): Promise<Result<object, Failure>> {
    const session = this.#session
    const stored = await StoredFiles.open(session.server)
    if (!stored.ok) return stored
    if (typeof stored.value === 'string') return ok({})
    const reads = await OwnReads.open(session.server, stored.value)
    if (!reads.ok) return reads
    const progress = new ImportProgress(session)
    progress.begin('comparing')
    const { url, remote } = this.#other
    const comparison = new AnswerComparison({
      remote,
      repositoriesUrl: this.#translated.product === 'Nexus' ? `${url}repository/` : url,
      reads: reads.value,
      onAsked: (questions) => progress.show(questions),
    })
    const startMs = performance.now()
    await comparison.compare(endpoints)
    const durationMs = Math.round(performance.now() - startMs)
    progress.clear()
    const { repositories } = steps.first.file
    const upstreams = await remarksOnUpstreams(endpoints, repositories, repositories, session)
    say(session, [...linesOfAnswers(comparison.result).map(plain), ...upstreams.flatMap(bulleted)])
    return ok({ answers: { ...comparison.result, durationMs, upstreams } })
  }
}

const DAILY_LIMIT =
  'The migration counts toward the daily request limit of Nexus Community. Above the limit, Nexus rejects new components. See the Usage Center in Nexus. To send fewer requests, first import a copy of the Nexus blob store: aether import <directory>'

/** Without the API of Nexus, files are listed twice more, and asked for their checksums. */
function requestsToCome({ source, copied, inventory, endpoints, listings }: Survey): number {
  const comparing = source.list ? copied.size : 2 * (listings + inventory.files)
  return inventory.downloads + comparing + requestsFor(endpoints)
}

function bulleted(remark: string): readonly string[] {
  return remark.split('\n').map((line, at) => `${at === 0 ? '-' : ' '} ${plain(line)}`)
}
