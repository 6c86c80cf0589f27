import type { Project } from './project.ts'

/** `--debug`. Without a port, each runtime gets its usual one. */
export type Debugging = { readonly port: number | undefined }

/** Where a debugger attaches to a slice. */
export type DebugPort = { readonly slice: string; readonly port: number; readonly isJava: boolean }

/** The settings of a slice in a blueprint file. */
export type SliceTable = {
  readonly env?: Readonly<Record<string, unknown>>
  readonly [setting: string]: unknown
}

const JAVA_PORT = 5_005
const NODE_PORT = 9_229

/** Longer than anybody stays at a breakpoint. A silent instance is restarted after this time. */
const PAUSE_MAX = '12h'

/** The options with which a developer opens a debugger's port in `env`. */
const DEBUGGER = /-agentlib:jdwp|-Xrunjdwp|--inspect/

/** One port for each slice, counting up. */
export function debugPorts(
  projects: readonly Project[],
  { port }: Debugging,
): readonly DebugPort[] {
  return projects.map((project, index) => {
    const isJava = 'tool' in project
    const earlierAlike = projects.slice(0, index).filter((it) => 'tool' in it === isJava).length
    const usual = (isJava ? JAVA_PORT : NODE_PORT) + earlierAlike
    return { slice: project.artifactId, isJava, port: port === undefined ? usual : port + index }
  })
}

/**
 * The settings with which a slice can be debugged, at `debug` or as its own `env` says. The port is
 * fixed, so the old instance ends before the new one starts; and a breakpoint fails no health check.
 */
export function debuggable(settings: SliceTable, debug: DebugPort | undefined): SliceTable {
  const { env = {} } = settings
  const hasOwn = Object.values(env).some((value) => DEBUGGER.test(String(value)))
  if (!hasOwn && debug === undefined) return settings
  const others = Object.entries(settings).filter(([key]) => !/^(health|start.?timeout)$/i.test(key))
  const paused = { ...Object.fromEntries(others), singleton: true, start_timeout: PAUSE_MAX }
  if (hasOwn || debug === undefined) return paused
  const address = `127.0.0.1:${debug.port}`
  const [name, option] = debug.isJava
    ? [
        'JAVA_TOOL_OPTIONS',
        `-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=${address}`,
      ]
    : ['NODE_OPTIONS', `--allow-inspector --disable-warning=PERM0004 --inspect=${address}`]
  return { ...paused, env: { ...env, [name]: `${env[name] ?? ''} ${option}`.trim() } }
}
