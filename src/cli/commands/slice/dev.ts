import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { DEFAULT_SERVER } from '../../../base/default-server.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { ownCommand } from '../../output/own-command.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { applyText, remove } from '../blueprint/blueprint-admin.ts'
import { untilHealthy } from '../blueprint/blueprint-watch.ts'
import { deploy } from '../deploy/deploy.ts'
import { checkTypes, filesOf, isColoured, jarOf } from './build.ts'
import { describeMessages, mainOf } from './bundle.ts'
import {
  DEV_GROUP,
  DEV_VERSION,
  type DevBlueprint,
  devBlueprint,
  type SourceProject,
  unreadableBlueprint,
  usefulUrls,
} from './dev-blueprint.ts'
import { watchBlueprints } from './dev-blueprint-watch.ts'
import type { Debugging } from './dev-debug.ts'
import { JavaWatch, type StoreBuild } from './dev-java.ts'
import { followLog } from './dev-log.ts'
import { type DevNode, openNode } from './dev-node.ts'
import { findJavaSlices } from './java-project.ts'
import { findSlices, type SliceProject } from './project.ts'
import { type Build, watchSlice } from './watch.ts'

/**
 * `aether slice dev`: runs the slices in `folder` on a node of this machine, again after each
 * change, with their output, until a signal. Ends all that it has started.
 */
export async function developSlices(
  folder: string,
  debugging: Debugging | undefined,
  session: Session,
): Outcome {
  const { cwd } = session.environment
  const home = resolve(cwd, folder)
  const own = findProjects(home, folder)
  if (!own.ok) return own
  const service = own.value.filter(isModule).find(({ groupId }) => groupId === SERVICE_GROUP)
  if (service !== undefined) {
    const { artifactId, version } = service
    const next = `Run: aether slice build, then aether infra install ${shellWord(artifactId)}-${shellWord(version)}.jar`
    return err(refused(`${artifactId} is a service, so a blueprint cannot run it as a slice`, next))
  }
  const readBlueprint = () => {
    const failure = unreadableBlueprint(home, own.value)
    if (failure !== undefined) return err(failure)
    const beside = findProjects(dirname(home), folder)
    return ok(devBlueprint(home, own.value, beside.ok ? beside.value : [], debugging))
  }
  const blueprint = readBlueprint()
  if (!blueprint.ok) return blueprint
  const node = await openNode(join(home, '.aether'), session)
  if (!node.ok) return node
  const development = new Development(node.value, blueprint.value)
  const watch = watchBlueprints(home, readBlueprint, (read) => development.follow(read))
  const { own: ownNode } = node.value
  const signal = new Promise<void>((settle) => {
    for (const name of SIGNALS) process.once(name, () => settle())
  })
  await Promise.race([development.run(), signal, ...(ownNode === undefined ? [] : [ownNode.ended])])
  watch.dispose()
  await development.end()
  return ok({ data: undefined, text: '' })
}

/** The slices of all languages in a folder, or in those right below it. */
function findProjects(folder: string, shown: string): Result<readonly SourceProject[], Failure> {
  const modules = findSlices(folder, shown)
  const java = findJavaSlices(folder)
  if (!java.ok) return modules.ok && modules.value[0]?.folder === folder ? modules : java
  if (java.value.length === 0) return modules
  if (java.value[0]?.folder === folder) return java
  // Bad usage means that there is none.
  if (!modules.ok) return modules.error.kind === 'bad-usage' ? java : modules
  return ok([...modules.value, ...java.value])
}

function isModule(project: SourceProject): project is SliceProject {
  return 'entry' in project
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

class Development {
  readonly #node: DevNode
  readonly #session: Session
  #blueprint: DevBlueprint
  /** The blueprint has changed since it was applied. */
  #isChanged = false
  readonly #directory = mkdtempSync(join(tmpdir(), 'aether-slice-'))
  /** These three have the slices by their artifactIds. */
  readonly #waiting = new Map<string, StoreBuild>()
  readonly #broken = new Set<string>()
  readonly #watched = new Map<string, Promise<{ dispose(): Promise<void> }>>()
  readonly #ending = new AbortController()
  #wake = () => {}
  /** The last one that was applied. */
  #revision = 0
  #isFollowed = false
  #isRunning = false

  constructor(node: DevNode, blueprint: DevBlueprint) {
    this.#node = node
    // What it reports itself says enough.
    this.#session = { ...node.session, repository: 'snapshots', json: true }
    this.#blueprint = blueprint
  }

  /** Rejects, or never ends. */
  async run(): Promise<never> {
    const { file, projects } = this.#blueprint
    const names = projects.map(({ artifactId }) => artifactId).join(', ')
    this.#say(`building ${names}${file === undefined ? '' : `, for ${relative('', file)}`}`)
    await this.#watchProjects()
    for (;;) {
      const isComplete = this.#broken.size === 0 && (this.#waiting.size > 0 || this.#isChanged)
      if (isComplete) await this.#update()
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
    }
  }

  /** Applies a changed blueprint, as soon as all its slices are built. */
  follow(read: Result<DevBlueprint, Failure>): void {
    if (!read.ok) this.#show(read)
    if (!read.ok || read.value.text === this.#blueprint.text) return
    if (read.value.name !== this.#blueprint.name) {
      const { name } = this.#blueprint
      this.#say(
        `the blueprint name has changed: restart this command to use the new name. ` +
          `Until then, the old blueprint ${name} keeps running unchanged`,
      )
      return
    }
    this.#blueprint = read.value
    this.#isChanged = true
    this.#watchProjects().catch(({ message }: Error) => this.#say(message))
    this.#wake()
  }

  /** Begins to build the slices that the blueprint has gained, and forgets those that it has lost. */
  async #watchProjects(): Promise<void> {
    const { projects } = this.#blueprint
    for (const name of this.#watched.keys()) {
      if (!projects.some(({ artifactId }) => artifactId === name)) this.#forget(name)
    }
    for (const project of projects.filter((it) => !this.#watched.has(it.artifactId))) {
      this.#broken.add(project.artifactId)
      this.#watched.set(project.artifactId, this.#watch(project))
    }
    await Promise.all(this.#watched.values())
  }

  #forget(name: string): void {
    // Ctrl-C may have ended the compiler already, which then gives no answer.
    this.#watched
      .get(name)
      ?.then((watched) => watched.dispose())
      .catch(() => {})
    for (const slices of [this.#watched, this.#broken, this.#waiting]) slices.delete(name)
  }

  async end(): Promise<void> {
    this.#ending.abort()
    const { own } = this.#node
    if (own === undefined) await remove(this.#blueprint.name, false, this.#session)
    else await own.stop()
    for (const name of this.#watched.keys()) this.#forget(name)
    rmSync(this.#directory, { recursive: true })
  }

  async #watch(project: SourceProject): Promise<{ dispose(): Promise<void> }> {
    if (isModule(project)) {
      return watchSlice(project, (build) => {
        const isBroken = build.errors.length > 0
        if (isBroken) void this.#showErrors(project, build)
        this.#take(project, isBroken ? undefined : () => this.#store(project, build))
      })
    }
    const built = (build: Result<StoreBuild, Failure>) => {
      if (!build.ok) this.#show(build)
      this.#take(project, build.ok ? build.value : undefined)
    }
    return new JavaWatch({ project, session: this.#session, directory: this.#directory, built })
  }

  /** `store` is undefined when the build has failed. */
  #take({ artifactId }: SourceProject, store: StoreBuild | undefined): void {
    if (!this.#watched.has(artifactId)) return
    if (store === undefined) {
      this.#broken.add(artifactId)
      return
    }
    this.#broken.delete(artifactId)
    this.#waiting.set(artifactId, store)
    this.#wake()
  }

  /** The slices run in spite of such errors. */
  async #check(changed: readonly SliceProject[]): Promise<void> {
    const checked = await checkTypes(changed, this.#session.environment)
    if (!checked.ok) this.#show(checked)
  }

  async #showErrors({ folder, artifactId }: SliceProject, { errors }: Build): Promise<void> {
    const color = isColoured(this.#session.environment)
    const lines = await describeMessages('error', errors, { folder, color })
    this.#say([`${artifactId} cannot be built:`, ...lines].join('\n'))
  }

  /** Stores what has changed, and runs it. */
  async #update(): Promise<void> {
    const startMs = performance.now()
    const { text, projects, file = 'the blueprint' } = this.#blueprint
    const changed = new Map(this.#waiting)
    this.#waiting.clear()
    this.#isChanged = false
    for (const store of changed.values()) {
      const stored = await store()
      if (!stored.ok) {
        this.#show(stored)
        return
      }
    }
    const applied = await applyText(
      Buffer.from(text),
      { dryRun: false, wait: false },
      this.#session,
    )
    if (!applied.ok) {
      this.#show(applied)
      return
    }
    const { revision } = applied.value.data as { readonly revision: number }
    this.#revision = revision
    const names = [...changed.keys()].join(', ') || basename(file)
    void this.#report(revision, names, startMs)
    void this.#check(projects.filter(isModule).filter((it) => changed.has(it.artifactId)))
  }

  /** Says how a change has ended, unless there is a later one. */
  async #report(revision: number, names: string, startMs: number): Promise<void> {
    const { name, projects } = this.#blueprint
    if (!this.#isFollowed) void followLog(name, projects, this.#session, this.#ending.signal)
    this.#isFollowed = true
    const isLatest = () => this.#revision === revision && !this.#ending.signal.aborted
    const status = await untilHealthy(name, revision, this.#session, isLatest)
    if (!isLatest()) return
    if (!status.ok) {
      // The lines of its log have been shown.
      this.#show({ error: { ...status.error, lines: [], next: 'Waiting for changes.' } })
      return
    }
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1)
    this.#say(`${names} ${this.#isRunning ? 'replaced' : 'running'} after ${seconds} s`)
    if (!this.#isRunning) this.#welcome(status.value)
    this.#isRunning = true
  }

  async #store(project: SliceProject, { files }: Build): Promise<Result<unknown, Failure>> {
    const extra = filesOf(project)
    if (!extra.ok) return extra
    const name = basename(mainOf(project))
    const module = files.find(({ path }) => basename(path) === name)
    const map = files.flatMap(({ path, contents }) =>
      path.endsWith('.map') ? { name: `${mainOf(project)}.map`, contents } : [],
    )
    const jar = await jarOf(project, module?.contents ?? Buffer.alloc(0), [...extra.value, ...map])
    const path = join(this.#directory, `${project.artifactId}.jar`)
    writeFileSync(path, jar)
    const coordinates = {
      group: DEV_GROUP,
      artifact: project.artifactId,
      version: DEV_VERSION,
    }
    return deploy(path, coordinates, this.#session)
  }

  #welcome({ urls }: { readonly urls: readonly string[] }): void {
    const { url } = this.#session.server
    const [slice] = this.#blueprint.projects
    const quotedServer = url === DEFAULT_SERVER ? '' : ` --server ${shellWord(url)}`
    const call = `${ownCommand()} call ${slice ? shellWord(slice.artifactId) : '<slice>'} <method> '<json>'${quotedServer}`
    const debuggers = this.#blueprint.debugPorts.map(
      ({ slice, port }) => `attach a debugger to ${slice} at 127.0.0.1:${port}`,
    )
    const lines = [...usefulUrls(urls, this.#blueprint), call, ...debuggers, 'Press Ctrl-C to stop']
    this.#say(lines.map((line) => `  ${line}`).join('\n'))
  }

  #show({ error }: { readonly error: Failure }): void {
    const { message, next, lines = [] } = error
    this.#say([message, ...lines, ...(next === undefined ? [] : [`  ${next}`])].join('\n'))
  }

  #say(text: string): void {
    if (!this.#ending.signal.aborted) this.#session.environment.stderr.write(`${text}\n`)
  }
}
