import type { Project } from './project.ts'

/** The `--debug` options. Without a port, each runtime uses its default debug port. */
export type Debugging = { readonly port: number | undefined }

/** The port on which a debugger attaches to a slice. */
export type DebugPort = { readonly slice: string; readonly port: number; readonly isJava: boolean }

/** A slice's settings in a blueprint file. */
export type SliceTable = {
  readonly env?: Readonly<Record<string, unknown>>
  readonly [setting: string]: unknown
}

const JAVA_PORT = 5_005
const NODE_PORT = 9_229

/**
 * Start timeout while debugging, longer than any pause at a breakpoint. An unresponsive instance is
 * restarted after this time.
 */
const DEBUG_START_TIMEOUT = '12h'

/** Pattern for the JVM and Node options that open a debug port. */
const DEBUG_OPTION = /-agentlib:jdwp|-Xrunjdwp|--inspect/

/** Assigns consecutive debug ports to the slices. */
export function debugPorts(
  projects: readonly Project[],
  { port }: Debugging,
): readonly DebugPort[] {
  return projects.map((project, index) => {
    const isJava = isJavaProject(project)
    const sameRuntime = projects.filter((other) => isJavaProject(other) === isJava)
    const firstPort = isJava ? JAVA_PORT : NODE_PORT
    const defaultPort = firstPort + sameRuntime.indexOf(project)
    return {
      slice: project.artifactId,
      isJava,
      port: port === undefined ? defaultPort : port + index,
    }
  })
}

/**
 * Adapts a slice's settings for debugging, if `debug` is set or the slice's `env` opens a debug
 * port. The slice becomes a singleton, so the old instance frees the port before the new one
 * starts. Its health check is removed, because a breakpoint would fail it.
 */
export function withDebugging(settings: SliceTable, debug: DebugPort | undefined): SliceTable {
  const { env = {} } = settings
  const hasOwnDebugPort = Object.values(env).some((value) => DEBUG_OPTION.test(String(value)))
  if (!hasOwnDebugPort && debug === undefined) return settings
  const others = Object.entries(settings).filter(([key]) => !/^(health|start.?timeout)$/i.test(key))
  const pausable = {
    ...Object.fromEntries(others),
    singleton: true,
    start_timeout: DEBUG_START_TIMEOUT,
  }
  if (hasOwnDebugPort || debug === undefined) return pausable
  const variable = debug.isJava ? 'JAVA_TOOL_OPTIONS' : 'NODE_OPTIONS'
  const options = `${env[variable] ?? ''} ${debugOptions(debug)}`.trim()
  return { ...pausable, env: { ...env, [variable]: options } }
}

function debugOptions({ port, isJava }: DebugPort): string {
  const address = `127.0.0.1:${port}`
  if (isJava) return `-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=${address}`
  return `--allow-inspector --disable-warning=PERM0004 --inspect=${address}`
}

function isJavaProject(project: Project): boolean {
  return 'tool' in project
}
