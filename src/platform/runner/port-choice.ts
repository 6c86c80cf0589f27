/**
 * The ports that an instance may get, the best first. The order depends on its name, so that it has
 * the same one again after its runner was replaced. With a name that is unique on the machine, two
 * runners rarely want the same. `before` is the one it had, or 0; `taken` are those of others.
 */
export function* portsFor(
  name: string,
  before: number,
  taken: ReadonlySet<number>,
): Generator<number> {
  if (before !== 0) yield before
  let hash = 0
  for (let index = 0; index < name.length; index++) {
    hash = (hash * 31 + name.charCodeAt(index)) % PORT_COUNT
  }
  for (let step = 0; step < PORT_COUNT; step++) {
    const port = PORT_MIN + ((hash + step) % PORT_COUNT)
    if (!taken.has(port)) yield port
  }
}

/**
 * Below those that systems give to outgoing connections, of which one could take the port while its
 * instance restarts.
 */
const PORT_MIN = 20_000
const PORT_COUNT = 10_000
