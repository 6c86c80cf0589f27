import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { CallFailure } from '../../slice/calls/index.ts'
import type { Records } from '../state/records.ts'
import { revisionsInUse } from '../state/revisions.ts'

export type ServiceCall = {
  readonly service: string
  /** The blueprint prefix of the call name, such as `shop` in `shop/<service>`. */
  readonly named: string | undefined
  /** The blueprint of the caller's token; undefined for an administrator. */
  readonly caller: string | undefined
}

/**
 * Returns the blueprint whose data a service call operates on. Invariant: an instance can access
 * only its own blueprint's data.
 */
export function blueprintOfCall(
  { service, named, caller }: ServiceCall,
  records: Pick<Records, 'blueprints' | 'assignments'>,
): Result<string, CallFailure> {
  if (caller !== undefined && named !== undefined && named !== caller) {
    const detail = `${caller} can use only its own data in ${service}: call '${service}' instead of '${named}/${service}'`
    return err({ kind: 'forbidden', detail })
  }
  const clients = [...records.blueprints.keys()].filter((name) => {
    const required = revisionsInUse(name, records).flatMap(({ requires }) => requires)
    return required.some((requirement) => requirement.service === service)
  })
  const blueprint = caller ?? named

  if (blueprint === undefined) {
    const usage = `aether call <blueprint>/${shellWord(service)} <method>`
    const detail = `specify which blueprint this call is for: ${usage}. Blueprints that require ${service}: ${clients.join(', ') || 'none'}`
    return err({ kind: 'refused-input', detail })
  }
  if (clients.includes(blueprint)) return ok(blueprint)
  if (!records.blueprints.has(blueprint)) {
    return err({ kind: 'unknown', detail: `there is no blueprint '${blueprint}'` })
  }
  const detail = `${blueprint} does not require ${service}: add "${service}" to the "requires" list in its [blueprint] section`
  return err({ kind: 'forbidden', detail })
}
