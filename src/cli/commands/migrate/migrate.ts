/**
 * `aether migrate`. It plans the migration, prompts for confirmation, applies the configuration,
 * copies the files and compares both servers. Cleanup rules are set last.
 */

import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { readServerState } from '../../../configuration/server-state.ts'
import { type Product, translateCatalog } from '../../../migration/catalog.ts'
import {
  describeComparedResponses,
  ResponseComparison,
} from '../../../migration/comparison/answers.ts'
import { OwnReads } from '../../../migration/comparison/own-reads.ts'
import { endpointsOf } from '../../../migration/endpoints.ts'
import { leftoverLine } from '../../../migration/import/leftovers.ts'
import type { Source } from '../../../migration/import/source.ts'
import { openSource } from '../../../migration/import/sources.ts'
import { StoredFiles } from '../../../migration/import/stored-files.ts'
import { Inventory } from '../../../migration/inventory.ts'
import { readNexus } from '../../../migration/nexus/api.ts'
import { listOtherFormats } from '../../../migration/nexus/other-formats.ts'
import { translateNexus } from '../../../migration/nexus/translate.ts'
import { OtherServer } from '../../../migration/other-server.ts'
import { relaxVersionPolicies } from '../../../migration/stricter.ts'
import type { Translation } from '../../../migration/translation.ts'
import { remarksOnUpstreams } from '../../../migration/upstream-remarks.ts'
import { besideFile, writeFiles } from '../../../migration/written-files.ts'
import { promptLine, promptYesNo } from '../../input/prompt.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { importSource } from '../import/command.ts'
import { ImportProgress } from '../import/progress.ts'
import { leftoversAdvice } from '../import/report.ts'
import { ConfigurationSteps, printLines } from './configuration-steps.ts'
import { withEdits } from './file-edits.ts'
import { replay } from './replay.ts'
import { bulleted, showPlan } from './show-plan.ts'
import type { Survey } from './survey.ts'

export type MigrateFlags = {
  readonly user?: string
  readonly file?: string
  readonly dryRun?: boolean
  readonly yes?: boolean
  readonly acceptLeftovers?: string
  readonly replay?: readonly string[]
}

type Translated = { readonly product: Product; readonly translation: Translation }

export async function migrate(url: string, flags: MigrateFlags, session: Session): CommandOutcome {
  const sourceServer = await OtherServer.open(url, flags.user, session.environment, (question) =>
    promptLine(question, session.environment, { isSecret: true }),
  )
  if (flags.replay !== undefined) {
    // Tolerate an unreachable source server, so that a replay works after Nexus has been shut down.
    const otherFormats = sourceServer.ok ? await listOtherFormats(sourceServer.value) : []
    return replay(flags.replay, otherFormats, session)
  }
  if (!sourceServer.ok) return sourceServer
  const translated = await translate(sourceServer.value, session)
  if (!translated.ok) return translated
  // Ignore `--repository`: a migration covers all repositories of the source server.
  const targetSession = { ...session, repository: undefined, repositories: [] }
  using migration = new Migration(sourceServer.value, translated.value, flags, targetSession)
  return await migration.run()
}

async function translate(
  sourceServer: OtherServer,
  session: Session,
): Promise<Result<Translated, Failure>> {
  const target = await readServerState(session.server)
  if (!target.ok) return target
  // Only Nexus returns an empty 200 for this path. Other servers may return a page for any path.
  const status = await sourceServer.get('service/rest/v1/status')
  if (!status.ok) return status
  if (status.value.status !== 200 || status.value.body.length > 0) {
    return translateCatalog(sourceServer, target.value)
  }
  const nexus = await readNexus(sourceServer)
  if (!nexus.ok) return nexus
  const translation = translateNexus(nexus.value, target.value, sourceServer.user)
  if (!translation.ok) return translation
  if (translation.value.repositories.size > 0) {
    return ok({ product: 'Nexus', translation: translation.value })
  }
  return err(refused(`${sourceServer.url} has no online Maven repositories`))
}

class Migration implements Disposable {
  readonly #sourceServer: OtherServer
  readonly #translated: Translated
  readonly #flags: MigrateFlags
  readonly #session: Session
  readonly #path: string
  #source: Source | undefined

  constructor(
    sourceServer: OtherServer,
    translated: Translated,
    flags: MigrateFlags,
    session: Session,
  ) {
    this.#sourceServer = sourceServer
    this.#translated = translated
    this.#flags = flags
    this.#session = session
    this.#path = flags.file ?? `${new URL(sourceServer.url).hostname.replace(/[^\w.-]/g, '')}.toml`
  }

  [Symbol.dispose](): void {
    this.#source?.close?.()
  }

  async run(): CommandOutcome {
    const session = this.#session
    const survey = await this.#survey()
    if (!survey.ok) return survey
    const { steps } = survey.value
    const shown = await showPlan(survey.value, {
      sourceServer: this.#sourceServer,
      product: this.#translated.product,
      path: this.#path,
      acceptLeftovers: this.#flags.acceptLeftovers,
      session,
    })
    if (!shown.ok) return shown
    const planned = { file: this.#path, ...shown.value, signingSecrets: steps.signingSecrets }
    if (this.#flags.dryRun) return ok({ data: planned, text: 'Nothing was changed.' })
    const changeCount = steps.first.changes.length + steps.users.changes.length
    const question = `Make ${showCount(changeCount, 'change')} and copy the files?`
    if (!this.#flags.yes && !(await promptYesNo(question, session.environment))) {
      const next =
        'Edit the file if needed, then run the command again. --yes skips the confirmation.'
      return err({ ...refused('nothing was changed', next), data: planned })
    }
    const applied = await steps.applyFirst(besideFile(this.#path, 'links.txt'))
    if (!applied.ok) return err({ ...applied.error, data: { ...applied.error.data, ...planned } })
    const restrictions = await steps.confirm('restrictions')
    if (!restrictions.ok) return restrictions
    const copied = await this.#copy(survey.value)
    const copyReport = copied.ok ? copied.value.data : copied.error.data
    const data = { ...planned, restrictions: restrictions.value, copy: copyReport }
    if (copied.ok) {
      printLines(session, [copied.value.text])
    } else if (partialImportReport(copied.error).comparison === undefined) {
      // The copy failed without comparing the files. If it only left some files out, the responses
      // are still compared below.
      return err({ ...copied.error, data })
    }
    const compared = await this.#compareResponses(survey.value)
    if (!compared.ok) return compared
    if (!copied.ok) return err({ ...copied.error, data: { ...data, ...compared.value } })
    const cleanup = await steps.confirm('cleanup')
    if (!cleanup.ok) return cleanup
    const text = [
      `${this.#path} contains the configuration. Differences from the source server are listed at the top.`,
      'Run the command again right before you switch builds over: it copies only what is new.',
    ]
    return ok({
      data: { ...data, ...compared.value, cleanupRules: cleanup.value },
      text: text.join('\n'),
    })
  }

  async #survey(): Promise<Result<Survey, Failure>> {
    const session = this.#session
    const { url, remote } = this.#sourceServer
    const original = this.#translated.translation
    const initialSetup = await this.#configure(original)
    if (!initialSetup.ok) return initialSetup
    const { file, state } = initialSetup.value.steps.first
    const storesFiles = (name: string) => {
      const type = file.repositories.get(name)?.type
      return type !== undefined && type !== 'group'
    }
    const copied = new Map([...original.names].filter(([, targetName]) => storesFiles(targetName)))
    const requestsBefore = remote.requests
    const source = await openSource(url, { remote, repositories: copied }, session)
    if (!source.ok) return source
    this.#source = source.value
    const existing = new Map([...copied].filter(([, target]) => state.repositories.has(target)))
    const inventory = await this.#takeInventory(source.value, existing)
    if (!inventory.ok) return inventory
    const translation = relaxVersionPolicies(original, inventory.value)
    // `relaxVersionPolicies` adds a remark for each repository that it changes.
    const isUnchanged = translation.remarks.length === original.remarks.length
    const finalSetup = isUnchanged ? initialSetup : await this.#configure(translation)
    if (!finalSetup.ok) return finalSetup
    return ok({
      ...finalSetup.value,
      translation,
      source: source.value,
      copied,
      inventory: inventory.value,
      endpoints: endpointsOf(translation, inventory.value, (name) => file.repositories.has(name)),
      listings: remote.requests - requestsBefore,
    })
  }

  /** Writes the configuration files, and builds the plan from them and the user's edits. */
  async #configure(
    translation: Translation,
  ): Promise<Result<Pick<Survey, 'steps' | 'written'>, Failure>> {
    const written = await writeFiles(this.#path, translation, this.#session)
    if (!written.ok) return written
    const wanted = await withEdits(translation, this.#path, this.#session)
    if (!wanted.ok) return wanted
    const source = { url: this.#sourceServer.url, users: translation.users }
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
      return ok(await Inventory.scan(source, stored, existing, whyWithheld, show))
    } catch (error) {
      return err(fileFailure(`cannot write the file list to ${tmpdir()}`, error))
    } finally {
      progress.clear()
    }
  }

  /**
   * Copies the files. Unless `--accept-leftovers` was given, it lists the files that could not be
   * copied in a leftovers file, which the user can pass to that option.
   */
  async #copy({ source, copied }: Survey): CommandOutcome {
    const { acceptLeftovers } = this.#flags
    const flags = { repositories: copied, acceptLeftovers }
    const imported = await importSource(this.#sourceServer.url, source, flags, this.#session)
    if (imported.ok) return imported
    const { missing = [] } = partialImportReport(imported.error)
    if (missing.length === 0 || acceptLeftovers !== undefined) return imported
    const path = besideFile(this.#path, 'leftovers.txt')
    const text = missing.map(({ file, why }) => `${leftoverLine(file, why)}\n`).join('')
    const { cwd } = this.#session.environment
    const written = await writeFile(resolve(cwd, path), text).then(ok, err)
    if (!written.ok || imported.error.cause !== 'incomplete-import') return imported
    return err({ ...imported.error, next: leftoversAdvice(path) })
  }

  async #compareResponses({ endpoints, steps }: Survey): Promise<Result<object, Failure>> {
    const session = this.#session
    const stored = await StoredFiles.open(session.server)
    if (!stored.ok) return stored
    if (typeof stored.value === 'string') return ok({})
    const reads = await OwnReads.open(session.server, stored.value)
    if (!reads.ok) return reads
    const progress = new ImportProgress(session)
    progress.begin('comparing')
    const { url, remote } = this.#sourceServer
    const comparison = new ResponseComparison({
      remote,
      repositoriesUrl: this.#translated.product === 'Nexus' ? `${url}repository/` : url,
      reads: reads.value,
      onProgress: (requestCount) => progress.show(requestCount),
    })
    const startMs = performance.now()
    await comparison.compare(endpoints)
    const durationMs = Math.round(performance.now() - startMs)
    progress.clear()
    const { repositories } = steps.first.file
    const upstreams = await remarksOnUpstreams(endpoints, repositories, repositories, session)
    printLines(session, [
      ...describeComparedResponses(comparison.result).map(plain),
      ...upstreams.flatMap(bulleted),
    ])
    return ok({ answers: { ...comparison.result, durationMs, upstreams } })
  }
}

/** The fields of a failed import's `data` that a migration reads. */
type PartialImportReport = {
  readonly comparison?: object
  readonly missing?: readonly { readonly file: string; readonly why: string }[]
}

function partialImportReport(failure: Failure): PartialImportReport {
  return failure.data ?? {}
}
