import type { Ports } from './placeholders.ts'
import { PortDiagnosis } from './port-diagnosis.ts'
import { probe } from './probe.tcp.ts'
import type { InstanceSpec } from './protocol.ts'
import type { Health } from './supervisor-messages.ts'
import { listeningPorts } from './system/listening-ports.disk.ts'

/** The processes of an instance now, and the processor time that they have used. */
export type Activity = { readonly pids: readonly number[]; readonly cpuMs: number }

/** The health checks of one process, from its start on. */
export class HealthCheck {
  readonly #spec: InstanceSpec
  readonly #ports: Ports
  readonly #diagnosis: PortDiagnosis
  readonly #startMs = performance.now()
  #diagnosedMs = this.#startMs
  #finding: Health | undefined
  #hasAnswered = false

  constructor(spec: InstanceSpec, ports: Ports) {
    this.#spec = spec
    this.#ports = ports
    this.#diagnosis = new PortDiagnosis(spec, ports)
  }

  async run(activity: () => Activity): Promise<Health> {
    const { health, portName } = await this.#probe()
    this.#hasAnswered ||= health.isHealthy
    if (health.isHealthy || !health.isClosed || this.#hasAnswered) return health
    const nowMs = performance.now()
    if (nowMs - this.#diagnosedMs >= DIAGNOSIS_MS && !this.#finding?.isHealthy) {
      const { pids, cpuMs } = activity()
      const listening = await listeningPorts(pids)
      const ageMs = nowMs - this.#startMs
      this.#diagnosedMs = nowMs
      // The program may have opened the port since the probe.
      const again = await this.#probe()
      if (again.health.isHealthy || !again.health.isClosed) return again.health
      this.#finding = this.#diagnosis.judge({ ageMs, cpuMs, listening }, portName)
    }
    return this.#finding ?? health
  }

  /** Requests go to its own port, which therefore has to be open whichever one `health` uses. */
  async #probe(): Promise<{ readonly health: Health; readonly portName?: string }> {
    const { health: path, healthPort: portName, isWorker } = this.#spec
    const { port, named } = this.#ports
    const health: Health = isWorker
      ? { isHealthy: true, isWorker }
      : await probe(port, portName === undefined ? path : undefined)
    if (portName === undefined || !health.isHealthy) return { health }
    return { health: await probe(named[portName] ?? 0, path), portName }
  }
}

/**
 * Reading the sockets of a machine takes milliseconds, and a start is probed many times a second.
 */
const DIAGNOSIS_MS = 1_000
