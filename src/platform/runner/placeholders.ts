import type { InstanceSpec } from './protocol.ts'

/** The ports of one process: its main port, and its additional ports by name. */
export type Ports = { readonly port: number; readonly named: Readonly<Record<string, number>> }

/**
 * Replaces `{port}` and `{port:admin}`. Leaves `${port}` and `{{port}}` for the program to expand.
 */
export function withPorts(text: string, { port, named }: Ports): string {
  return text.replace(PLACEHOLDER, (placeholder, name: string | undefined) => {
    if (name === undefined) return String(port)
    return Object.hasOwn(named, name) ? String(named[name]) : placeholder
  })
}

const PLACEHOLDER = /(?<![${])\{port(?::([a-z0-9]+))?\}/g

/** Returns the process's environment variables, with port placeholders replaced. */
export function environmentOf(
  { env, verbatimEnv = [] }: Pick<InstanceSpec, 'env' | 'verbatimEnv'>,
  ports: Ports,
): Record<string, string> {
  const entries = Object.entries(env).map(([name, value]) => {
    return [name, verbatimEnv.includes(name) ? value : withPorts(value, ports)]
  })
  return Object.fromEntries(entries)
}
