/**
 * Yields candidate ports for an instance, in order of preference. `previousPort` comes first unless
 * it is 0, and the ports in `taken` are skipped.
 *
 * The order is derived from `name`, so an instance usually gets the same port after its runner is
 * replaced. Names are unique on a machine, so two runners rarely try the same port.
 */
export function* portsFor(
  name: string,
  previousPort: number,
  taken: ReadonlySet<number>,
): Generator<number> {
  if (previousPort !== 0) yield previousPort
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
 * Start of the port range. It lies below the ephemeral ports, so that an outgoing connection cannot
 * take an instance's port during a restart.
 */
const PORT_MIN = 20_000
const PORT_COUNT = 10_000
