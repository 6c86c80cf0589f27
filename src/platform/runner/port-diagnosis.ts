import type { Ports } from './placeholders.ts'
import type { InstanceSpec } from './protocol.ts'
import type { Health } from './supervisor-messages.ts'

/** What a process does that has not opened the port on which it is expected. */
export type Observation = {
  /** Since the process was started. */
  readonly ageMs: number
  readonly cpuMs: number
  readonly listening: readonly number[]
}

/** Explains why a starting program does not answer on its port. */
export class PortDiagnosis {
  readonly #spec: InstanceSpec
  readonly #ports: Ports
  /** When it was last found working. */
  #busy = { ageMs: 0, cpuMs: 0 }

  constructor(spec: InstanceSpec, ports: Ports) {
    this.#spec = spec
    this.#ports = ports
  }

  /**
   * `name` is that of the closed port, if it is a further one. Undefined: it may just be starting.
   */
  judge({ ageMs, cpuMs, listening }: Observation, name?: string): Health | undefined {
    const { startTimeoutMs, mayBeWorker } = this.#spec
    const { port, named } = this.#ports
    if (cpuMs - this.#busy.cpuMs > IDLE_CPU_MS) this.#busy = { ageMs, cpuMs }
    const isIdle = ageMs - this.#busy.ageMs >= Math.max(IDLE_MS, startTimeoutMs / IDLE_PARTS)
    const expected = name === undefined ? port : (named[name] ?? 0)
    const closed = { isHealthy: false, isSilent: true } as const
    if (listening.includes(expected)) {
      const reason = `its port ${expected} is not reachable on 127.0.0.1`
      return {
        ...closed,
        reason,
        advice: 'make it listen on the address in the HOST environment variable',
      }
    }
    const others = listening.filter((it) => it !== port && !Object.values(named).includes(it))
    const hasAgent = hasJavaAgent(this.#spec)
    if (mayBeWorker && (others.length === 0 || hasAgent) && ageMs >= startTimeoutMs / 2) {
      return { isHealthy: true, isWorker: true }
    }
    if (others.length > 0) {
      const variable = name === undefined ? 'PORT' : `PORT_${name.toUpperCase()}`
      const placeholder = name === undefined ? '{port}' : `{port:${name}}`
      return {
        ...closed,
        reason: `it listens on port ${others.join(', ')} instead of its assigned port ${expected}`,
        advice: `make the program read its port from ${variable}, or pass the port as ${placeholder} in the "args", "env" or "files" setting`,
        isHopeless: isIdle && !hasAgent,
      }
    }
    if (name !== undefined || ageMs - this.#busy.ageMs < IDLE_MS) return undefined
    const advice = 'if it never opens a port, set port = false (aether run --no-port)'
    return { ...closed, reason: `nothing is listening on its port ${port}`, advice }
  }
}

/** Debuggers, JMX and exporters open ports of their own before the program starts. */
function hasJavaAgent({ env }: InstanceSpec): boolean {
  return Object.values(env).some((value) =>
    /-javaagent|-agent(lib|path)|jdwp|jmxremote/.test(value),
  )
}

/** An idle JVM takes a few milliseconds a second; one that starts takes all that it gets. */
const IDLE_CPU_MS = 250
const IDLE_MS = 10_000

/** A program may wait for something between opening two ports: this part of `start_timeout`. */
const IDLE_PARTS = 8
