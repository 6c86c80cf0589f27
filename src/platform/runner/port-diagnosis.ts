import type { Ports } from './placeholders.ts'
import type { InstanceSpec } from './protocol.ts'
import type { Health } from './supervisor-messages.ts'

/** Snapshot of a process that has not opened its expected port. */
export type Observation = {
  /** Time since the process started. */
  readonly ageMs: number
  readonly cpuMs: number
  readonly listening: readonly number[]
}

/** Explains why a starting program does not respond on its port. */
export class PortDiagnosis {
  readonly #spec: InstanceSpec
  readonly #ports: Ports
  /** Age and CPU time of the process when it was last seen busy. */
  #lastBusy = { ageMs: 0, cpuMs: 0 }

  constructor(spec: InstanceSpec, ports: Ports) {
    this.#spec = spec
    this.#ports = ports
  }

  /**
   * Diagnoses a closed port. `portName` is undefined for the main port. Returns undefined if the
   * program may still be starting, and a healthy result if it turns out to be a worker.
   */
  diagnose({ ageMs, cpuMs, listening }: Observation, portName?: string): Health | undefined {
    const { startTimeoutMs, mayBeWorker, env } = this.#spec
    // A service opens its own ports while it starts, and its host then opens the assigned port.
    if (env['AETHER_SERVICE'] !== undefined) return undefined
    const { port, named } = this.#ports
    if (cpuMs - this.#lastBusy.cpuMs > IDLE_CPU_MS) this.#lastBusy = { ageMs, cpuMs }
    const idleMs = ageMs - this.#lastBusy.ageMs
    const isIdle = idleMs >= Math.max(IDLE_MS, startTimeoutMs / IDLE_DIVISOR)
    const expected = portName === undefined ? port : (named[portName] ?? 0)
    const closed = { isHealthy: false, isSilent: true } as const
    if (listening.includes(expected)) {
      const reason = `its port ${expected} is not reachable on 127.0.0.1`
      return {
        ...closed,
        reason,
        advice: 'make it listen on the address in the HOST environment variable',
      }
    }
    const assigned = [port, ...Object.values(named)]
    const unexpected = listening.filter((it) => !assigned.includes(it))
    const hasJavaTools = enablesJavaTools(this.#spec)
    const looksLikeWorker = unexpected.length === 0 || hasJavaTools
    if (mayBeWorker && looksLikeWorker && ageMs >= startTimeoutMs / 2) {
      return { isHealthy: true, isWorker: true }
    }
    if (unexpected.length > 0) {
      const variable = portName === undefined ? 'PORT' : `PORT_${portName.toUpperCase()}`
      const placeholder = portName === undefined ? '{port}' : `{port:${portName}}`
      return {
        ...closed,
        reason: `it listens on port ${unexpected.join(', ')} instead of its assigned port ${expected}`,
        advice: `make the program read its port from ${variable}, or pass the port as ${placeholder} in the "args", "env" or "files" setting`,
        isHopeless: isIdle && !hasJavaTools,
      }
    }
    if (portName !== undefined || idleMs < IDLE_MS) return undefined
    const advice = 'if it never opens a port, set port = false (aether run --no-port)'
    return { ...closed, reason: `nothing is listening on its port ${port}`, advice }
  }
}

/**
 * Reports whether the environment enables a Java agent, a debugger or JMX. These can open their own
 * ports before the program starts.
 */
function enablesJavaTools({ env }: InstanceSpec): boolean {
  return Object.values(env).some((value) =>
    /-javaagent|-agent(lib|path)|jdwp|jmxremote/.test(value),
  )
}

/**
 * CPU time that a process must use to count as busy again. An idle JVM uses a few milliseconds per
 * second, and a starting JVM uses all that it can get.
 */
const IDLE_CPU_MS = 250

/** Minimum time without CPU activity after which a process counts as idle. */
const IDLE_MS = 10_000

/** A program may idle for `start_timeout` divided by this value between opening two ports. */
const IDLE_DIVISOR = 8
