import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { DEFAULT_SERVER } from '../../../base/default-server.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { SERVICE_GROUP } from '../../../slice/index.ts'
import { ownCommand } from '../../output/own-command.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { applyText, remove } from '../blueprint/blueprint-admin.ts'
import { untilHealthy } from '../blueprint/blueprint-watch.ts'
import { deploy } from '../deploy/deploy.ts'
import { checkTypes, isColoured, packSliceJar, readExtraFiles } from './build.ts'
import { describeMessages, mainModulePath } from './bundle.ts'
import {
  DEV_GROUP,
  DEV_VERSION,
  type DevBlueprint,
  devBlueprint,
  findBlueprintSyntaxError,
  type SourceProject,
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
 * Runs `aether slice dev`: runs the slices in `folder` on a local node, prints their output, and
 * redeploys them after each change. On a signal, stops everything that it started.
 */
export async function developSlices(
  folder: string,
  debugging: Debugging | undefined,
  session: Session,
): CommandOutcome {
  const { cwd } = session.environment
  const root = resolve(cwd, folder)
  const projects = findProjects(root, folder)
  if (!projects.ok) return projects
  const service = projects.value
    .filter(isJavaScriptProject)
    .find(({ groupId }) => groupId === SERVICE_GROUP)
  if (service !== undefined) {
    const { artifactId, version } = service
    const next = `Run: aether slice build, then aether infra install ${shellWord(artifactId)}-${shellWord(version)}.jar`
    return err(refused(`${artifactId} is a service, so a blueprint cannot run it as a slice`, next))
  }
  const readBlueprint = () => {
    const failure = findBlueprintSyntaxError(root, projects.value)
    if (failure !== undefined) return err(failure)
    const neighbours = findProjects(dirname(root), folder)
    return ok(devBlueprint(root, projects.value, neighbours.ok ? neighbours.value : [], debugging))
  }
  const blueprint = readBlueprint()
  if (!blueprint.ok) return blueprint
  const node = await openNode(join(root, '.aether'), session)
  if (!node.ok) return node
  const development = new DevLoop(node.value, blueprint.value)
  const watch = watchBlueprints(root, readBlueprint, (read) => development.updateBlueprint(read))
  const { own: ownNode } = node.value
  const signal = new Promise<void>((settle) => {
    for (const name of SIGNALS) process.once(name, () => settle())
  })
  const stopEvents = ownNode === undefined ? [signal] : [signal, ownNode.ended]
  await Promise.race([development.run(), ...stopEvents])
  watch.dispose()
  await development.stop()
  return ok({ data: undefined, text: '' })
}

/** Finds the JavaScript and Java slices in a folder or its direct subfolders. */
function findProjects(
  folder: string,
  displayPath: string,
): Result<readonly SourceProject[], Failure> {
  const javaScript = findSlices(folder, displayPath)
  const java = findJavaSlices(folder)
  const isJavaScriptFolder = javaScript.ok && javaScript.value[0]?.folder === folder
  if (!java.ok) return isJavaScriptFolder ? javaScript : java
  if (java.value.length === 0) return javaScript
  if (java.value[0]?.folder === folder) return java
  // `findSlices` reports bad usage if there are no JavaScript slices.
  if (!javaScript.ok) return javaScript.error.kind === 'bad-usage' ? java : javaScript
  return ok([...javaScript.value, ...java.value])
}

function isJavaScriptProject(project: SourceProject): project is SliceProject {
  return 'entry' in project
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

class DevLoop {
  readonly #node: DevNode
  readonly #session: Session
  #blueprint: DevBlueprint
  /** True if a build has finished or the blueprint has changed since the last update began. */
  #hasChanges = false
  readonly #directory = mkdtempSync(join(tmpdir(), 'aether-slice-'))
  /** Finished builds that have not been uploaded yet, by artifactId. */
  readonly #pendingBuilds = new Map<string, StoreBuild>()
  /** The artifactIds of the slices whose first build is pending or whose last build failed. */
  readonly #unbuilt = new Set<string>()
  readonly #watchers = new Map<string, Promise<{ dispose(): Promise<void> }>>()
  readonly #abort = new AbortController()
  #wake = () => {}
  /** The most recently applied revision. */
  #revision = 0
  #isFollowingLog = false
  #hasBeenHealthy = false

  constructor(node: DevNode, blueprint: DevBlueprint) {
    this.#node = node
    // `json` suppresses progress output, because this class reports progress itself.
    this.#session = { ...node.session, repository: 'snapshots', json: true }
    this.#blueprint = blueprint
  }

  /** Applies builds as they finish. Never resolves, but may reject. */
  async run(): Promise<never> {
    const { file, projects } = this.#blueprint
    const names = projects.map(({ artifactId }) => artifactId).join(', ')
    this.#print(`building ${names}${file === undefined ? '' : `, for ${relative('', file)}`}`)
    await this.#watchProjects()
    for (;;) {
      if (this.#hasChanges && this.#unbuilt.size === 0) {
        await this.#update()
      } else {
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
      }
    }
  }

  /** Accepts a changed blueprint, which is applied as soon as all its slices are built. */
  updateBlueprint(read: Result<DevBlueprint, Failure>): void {
    if (!read.ok) {
      this.#printFailure(read)
      return
    }
    if (read.value.text === this.#blueprint.text) return
    if (read.value.name !== this.#blueprint.name) {
      const { name } = this.#blueprint
      this.#print(
        `the blueprint name has changed: restart this command to use the new name. ` +
          `Until then, the old blueprint ${name} keeps running unchanged`,
      )
      return
    }
    this.#blueprint = read.value
    this.#hasChanges = true
    this.#watchProjects().catch(({ message }: Error) => this.#print(message))
    this.#wake()
  }

  /**
   * Starts watching the slices that were added to the blueprint, and stops watching removed slices.
   */
  async #watchProjects(): Promise<void> {
    const { projects } = this.#blueprint
    for (const name of this.#watchers.keys()) {
      if (!projects.some(({ artifactId }) => artifactId === name)) this.#unwatch(name)
    }
    const added = projects.filter(({ artifactId }) => !this.#watchers.has(artifactId))
    for (const project of added) {
      this.#unbuilt.add(project.artifactId)
      this.#watchers.set(project.artifactId, this.#watch(project))
    }
    await Promise.all(this.#watchers.values())
  }

  #unwatch(name: string): void {
    // Not awaited: Ctrl-C may already have killed the compiler, which then never responds.
    this.#watchers
      .get(name)
      ?.then((watcher) => watcher.dispose())
      .catch(() => {})
    this.#watchers.delete(name)
    this.#unbuilt.delete(name)
    this.#pendingBuilds.delete(name)
  }

  async stop(): Promise<void> {
    this.#abort.abort()
    const { own } = this.#node
    if (own === undefined) await remove(this.#blueprint.name, false, this.#session)
    else await own.stop()
    for (const name of this.#watchers.keys()) this.#unwatch(name)
    rmSync(this.#directory, { recursive: true })
  }

  async #watch(project: SourceProject): Promise<{ dispose(): Promise<void> }> {
    if (isJavaScriptProject(project)) {
      return watchSlice(project, (build) => {
        const isBroken = build.errors.length > 0
        if (isBroken) void this.#printBuildErrors(project, build)
        this.#recordBuild(project, isBroken ? undefined : () => this.#store(project, build))
      })
    }
    const onBuild = (build: Result<StoreBuild, Failure>) => {
      if (!build.ok) this.#printFailure(build)
      this.#recordBuild(project, build.ok ? build.value : undefined)
    }
    return new JavaWatch({ project, session: this.#session, directory: this.#directory, onBuild })
  }

  /** Records a build result. `store` is undefined if the build failed. */
  #recordBuild({ artifactId }: SourceProject, store: StoreBuild | undefined): void {
    if (!this.#watchers.has(artifactId)) return
    if (store === undefined) {
      this.#unbuilt.add(artifactId)
      return
    }
    this.#unbuilt.delete(artifactId)
    this.#pendingBuilds.set(artifactId, store)
    this.#hasChanges = true
    this.#wake()
  }

  /** Prints type errors. They do not prevent the slices from running. */
  async #checkTypes(changed: readonly SliceProject[]): Promise<void> {
    const checked = await checkTypes(changed, this.#session.environment)
    if (!checked.ok) this.#printFailure(checked)
  }

  async #printBuildErrors({ folder, artifactId }: SliceProject, { errors }: Build): Promise<void> {
    const color = isColoured(this.#session.environment)
    const lines = await describeMessages('error', errors, { folder, color })
    this.#print([`${artifactId} cannot be built:`, ...lines].join('\n'))
  }

  /**
   * Uploads the changed slices and applies the blueprint. If an upload fails, the builds that were
   * not uploaded stay pending until the next change.
   */
  async #update(): Promise<void> {
    const startMs = performance.now()
    const { text, projects, file = 'the blueprint' } = this.#blueprint
    const changed = new Map(this.#pendingBuilds)
    this.#hasChanges = false
    for (const [artifactId, store] of changed) {
      const stored = await store()
      if (!stored.ok) {
        this.#printFailure(stored)
        return
      }
      const hasNewerBuild = this.#pendingBuilds.get(artifactId) !== store
      if (!hasNewerBuild) this.#pendingBuilds.delete(artifactId)
    }
    const applied = await applyText(
      Buffer.from(text),
      // Each session continues with the data of the last one.
      { dryRun: false, wait: false, inherit: true },
      this.#session,
    )
    if (!applied.ok) {
      this.#printFailure(applied)
      return
    }
    const { revision } = applied.value.data as { readonly revision: number }
    this.#revision = revision
    const names = [...changed.keys()].join(', ') || basename(file)
    void this.#report(revision, names, startMs)
    const changedProjects = projects.filter(({ artifactId }) => changed.has(artifactId))
    void this.#checkTypes(changedProjects.filter(isJavaScriptProject))
  }

  /**
   * Waits for a revision to become healthy and prints the result, unless a newer revision was
   * applied.
   */
  async #report(revision: number, names: string, startMs: number): Promise<void> {
    const { name, projects } = this.#blueprint
    if (!this.#isFollowingLog) void followLog(name, projects, this.#session, this.#abort.signal)
    this.#isFollowingLog = true
    const isLatest = () => this.#revision === revision && !this.#abort.signal.aborted
    const status = await untilHealthy(name, revision, this.#session, { isAwaited: isLatest })
    if (!isLatest()) return
    if (!status.ok) {
      // Omit the log lines, which `followLog` has already printed.
      this.#printFailure({ error: { ...status.error, lines: [], next: 'Waiting for changes.' } })
      return
    }
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1)
    this.#print(`${names} ${this.#hasBeenHealthy ? 'replaced' : 'running'} after ${seconds} s`)
    if (!this.#hasBeenHealthy) this.#printInstructions(status.value)
    this.#hasBeenHealthy = true
  }

  async #store(project: SliceProject, { files }: Build): Promise<Result<unknown, Failure>> {
    const extra = readExtraFiles(project)
    if (!extra.ok) return extra
    const name = basename(mainModulePath(project))
    const module = files.find(({ path }) => basename(path) === name)
    const sourceMaps = files
      .filter(({ path }) => path.endsWith('.map'))
      .map(({ contents }) => ({ name: `${mainModulePath(project)}.map`, contents }))
    const jar = await packSliceJar(project, module?.contents ?? Buffer.alloc(0), [
      ...extra.value,
      ...sourceMaps,
    ])
    const path = join(this.#directory, `${project.artifactId}.jar`)
    writeFileSync(path, jar)
    const coordinates = {
      group: DEV_GROUP,
      artifact: project.artifactId,
      version: DEV_VERSION,
    }
    return deploy(path, coordinates, this.#session)
  }

  #printInstructions({ urls }: { readonly urls: readonly string[] }): void {
    const { url } = this.#session.server
    const [slice] = this.#blueprint.projects
    const quotedServer = url === DEFAULT_SERVER ? '' : ` --server ${shellWord(url)}`
    const quotedSlice = slice ? shellWord(slice.artifactId) : '<slice>'
    const call = `${ownCommand()} call ${quotedSlice} <method> '<json>'${quotedServer}`
    const debuggers = this.#blueprint.debugPorts.map(
      ({ slice, port }) => `attach a debugger to ${slice} at 127.0.0.1:${port}`,
    )
    const lines = [...usefulUrls(urls, this.#blueprint), call, ...debuggers, 'Press Ctrl-C to stop']
    this.#print(lines.map((line) => `  ${line}`).join('\n'))
  }

  #printFailure({ error }: { readonly error: Failure }): void {
    const { message, next, lines = [] } = error
    this.#print([message, ...lines, ...(next === undefined ? [] : [`  ${next}`])].join('\n'))
  }

  #print(text: string): void {
    if (!this.#abort.signal.aborted) this.#session.environment.stderr.write(`${text}\n`)
  }
}
