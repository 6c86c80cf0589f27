import type { Job, Jobs } from '../../base/jobs.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
import { hasUnrecordedJava } from '../deployments/java-versions.ts'
import { findInstallations, javaOfProcess } from '../launch/javas.process.ts'
import type { Records } from '../state/records.ts'
import { sliceOf, versionsIn } from '../state/records.ts'
import type { HostReport, InstanceReport } from '../state/report.ts'
import type { PlatformState } from '../state/state.driver.ts'

export type InstalledJavasOptions = {
  readonly state: PlatformState
  readonly jobs: Jobs
  /** Whether slices run as separate OS users, who cannot use every installation. */
  readonly hasUsers: () => boolean
  /** Returns the instances on this node. */
  readonly instances: () => readonly InstanceReport[]
  /** Called after each periodic detection. */
  readonly detected: () => void
}

/** Tracks this machine's Java versions, for the node's report. */
export class InstalledJavas {
  readonly #options: InstalledJavasOptions
  #report: Pick<HostReport, 'javas' | 'runningJavas'> = { javas: [] }
  #job: Job | undefined
  #isClosed = false

  constructor(options: InstalledJavasOptions) {
    this.#options = options
  }

  get report(): Pick<HostReport, 'javas' | 'runningJavas'> {
    return this.#report
  }

  /** Starts the periodic detection once a blueprint has a Java slice. Call it after each change. */
  watchIfNeeded(): void {
    if (this.#job !== undefined || this.#isClosed || !this.#isNeeded()) return
    this.#job = this.#options.jobs.start({
      name: 'java-detection',
      intervalMs: DETECTION_INTERVAL_MS,
      run: async (signal) => {
        if (!this.#isNeeded()) return
        await this.detect()
        if (!signal.aborted) this.#options.detected()
      },
      failure: 'could not detect the installed Java versions',
    })
    this.#job.wake()
  }

  /**
   * Updates the report with the installed Java versions, and with the version that each local build
   * runs on if its blueprint has recorded none.
   */
  async detect(): Promise<void> {
    const { state, hasUsers, instances } = this.#options
    const installations = await findInstallations(process.env, hasUsers())
    const javas = [...new Set(installations.map(({ version }) => version))].sort((a, b) => b - a)
    const versionsByBuild = new Map<string, number>()
    for (const { blueprint, build, pid } of instances()) {
      const slice = sliceOf(state.records.blueprints.get(blueprint)?.record, build)
      if (pid === undefined || slice === undefined || !hasUnrecordedJava(slice)) continue
      // If the process cannot be identified, its next start would use the newest version.
      const installation = await javaOfProcess(pid, installations)
      const version = installation?.version ?? javas[0]
      if (version !== undefined && version >= (slice.javaLeast ?? 0))
        versionsByBuild.set(build, version)
    }
    const runningJavas = versionsByBuild.size > 0 ? Object.fromEntries(versionsByBuild) : undefined
    this.#report = { javas, runningJavas }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#job?.close()
  }

  #isNeeded(): boolean {
    return usesJava(this.#options.state.records.blueprints)
  }
}

const usesJava = oncePerObject((blueprints: Records['blueprints']) =>
  [...blueprints.values()]
    .flatMap(({ record }) => versionsIn(record))
    .some(({ slices }) => slices.some(({ javaLeast }) => javaLeast !== undefined)),
)

/**
 * Detection interval, and so the longest time until the status shows that a JDK was removed. A
 * detection only reads a few directories.
 */
const DETECTION_INTERVAL_MS = 15_000
