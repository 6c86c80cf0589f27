import type { Ports } from './placeholders.ts'
import { PortDiagnosis } from './port-diagnosis.ts'
import { probe } from './probe.tcp.ts'
import { type InstanceSpec, userOf } from './protocol.ts'
import type { Health } from './supervisor-messages.ts'
import { listeningPorts } from './system/listening-ports.disk.ts'

/** An instance's current processes, and their total CPU time. */
export type Activity = { readonly pids: readonly number[]; readonly cpuMs: number }

/** Runs the health checks for one process, and diagnoses a port that stays closed at startup. */
export class HealthCheck {
  readonly #spec: InstanceSpec
  readonly #ports: Ports
  readonly #diagnosis: PortDiagnosis
  readonly #startMs = performance.now()
  #diagnosedMs = this.#startMs
  #diagnosedHealth: Health | undefined
  #wasEverHealthy = false

  constructor(spec: InstanceSpec, ports: Ports) {
    this.#spec = spec
    this.#ports = ports
    this.#diagnosis = new PortDiagnosis(spec, ports)
  }

  /** Probes the process. If its port has not opened yet, returns the latest diagnosis instead. */
  async run(readActivity: () => Activity): Promise<Health> {
    const { health, portName } = await this.#probe()
    this.#wasEverHealthy ||= health.isHealthy
    if (!isPortClosed(health) || this.#wasEverHealthy) return health
    const nowMs = performance.now()
    const isDiagnosisDue = nowMs - this.#diagnosedMs >= DIAGNOSIS_INTERVAL_MS
    if (isDiagnosisDue && !this.#diagnosedHealth?.isHealthy) {
      const { pids, cpuMs } = readActivity()
      const listening = await listeningPorts(pids, userOf(this.#spec))
      const ageMs = nowMs - this.#startMs
      this.#diagnosedMs = nowMs
      // The program may have opened the port since the probe.
      const retry = await this.#probe()
      if (!isPortClosed(retry.health)) return retry.health
      this.#diagnosedHealth = this.#diagnosis.diagnose({ ageMs, cpuMs, listening }, portName)
    }
    return this.#diagnosedHealth ?? health
  }

  /**
   * Probes the main port, and then the health port if there is one. The main port receives the
   * requests, so it must be open in either case, unless the program is a worker.
   */
  async #probe(): Promise<{ readonly health: Health; readonly portName?: string }> {
    const { health: path, healthPort: portName, isWorker } = this.#spec
    const { port, named } = this.#ports
    const mainPortPath = portName === undefined ? path : undefined
    const health: Health = isWorker
      ? { isHealthy: true, isWorker }
      : await probe(port, mainPortPath)
    if (portName === undefined || !health.isHealthy) return { health }
    return { health: await probe(named[portName] ?? 0, path), portName }
  }
}

function isPortClosed(health: Health): boolean {
  return !health.isHealthy && health.isClosed === true
}

/**
 * Minimum interval between diagnoses. Reading a machine's socket table takes milliseconds, and a
 * starting instance is probed many times a second.
 */
const DIAGNOSIS_INTERVAL_MS = 1_000
