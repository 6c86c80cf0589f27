import type { Blueprint } from './blueprint.ts'
import type { Fault } from './fault.ts'

type KnownBlueprints = {
  readonly blueprints: ReadonlyMap<string, unknown>
  /** Deleted blueprints whose data was retained. */
  readonly retained: ReadonlyMap<string, unknown>
}

/**
 * Returns an error if a new blueprint would share the caches of clients that name no blueprint.
 * A blueprint that exists, or whose data was retained, can keep its name.
 */
export function reservedName(
  { name, requires }: Pick<Blueprint, 'name' | 'requires'>,
  { blueprints, retained }: KnownBlueprints,
): Fault[] {
  if (name !== 'default' || blueprints.has(name) || retained.has(name)) return []
  if (!requires.some(({ service }) => service === 'caching')) return []
  const detail = `the caching service reserves the name "${name}" for clients without a username: choose another blueprint name`
  return [{ path: ['blueprint', 'name'], detail }]
}
