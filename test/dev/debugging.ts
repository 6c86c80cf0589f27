/**
 * Turns on source maps and debuggers in a development build. Node's flags would not reach the runner
 * and the services, which start with a clean environment.
 */
import { readFile } from 'node:fs/promises'
import type { Plugin } from 'esbuild'
import type { File } from '../../scripts/build-output.ts'
import { SERVICES } from '../../scripts/build-server.ts'

/** Returns the debugger port of each service that has its own process. */
export function inspectorPorts(nodePort: number): Record<string, number> {
  const services = SERVICES.filter(({ isolation }) => isolation === 'process')
  return Object.fromEntries(services.map(({ name }, index) => [name, nodePort + 1 + index]))
}

/** Replaces a bundle's entry point with a module that prepares the process and then imports it. */
export function withDebugEntry(files: readonly File[], nodePort: number | undefined): File[] {
  const entry = files.at(-1)!
  const source = `process.setSourceMapsEnabled(true)
    ${nodePort === undefined ? '' : openInspector(nodePort)}
    await import('./entry.js')`
  return [
    ...files.slice(0, -1),
    { name: 'entry.js', contents: entry.contents },
    { name: entry.name, contents: Buffer.from(source) },
  ]
}

/** Of the program's processes, only the node has an IPC channel. */
function openInspector(nodePort: number): string {
  return `const ports = ${JSON.stringify(inspectorPorts(nodePort))}
    const slice = JSON.parse(process.env.AETHER_SLICE ?? '{}').identity?.name
    const port = process.connected ? ${nodePort} : ports[slice]
    if (port) process.getBuiltinModule('node:inspector').open(port, '127.0.0.1')`
}

/** Lets the sandboxed services accept a debugger. The real program has no such switch. */
export const allowInspector: Plugin = {
  name: 'allow-inspector',
  setup(build) {
    build.onLoad({ filter: /platform\/launch\/launch\.driver\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8')
      return {
        contents: source.replace("'--permission',", "$& '--allow-inspector',"),
        loader: 'ts',
      }
    })
  },
}
