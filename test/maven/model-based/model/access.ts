/** Who may do what: docs/operate/access.md. */
import { isInGroup, type Place, TOKENS } from '../universe.ts'
import type { Site } from './site.ts'

/** Each includes those before it. */
const ACTIONS = ['read', 'deploy', 'delete']

export function may(site: Site, by: string, action: string, place: Place): boolean {
  if (by === 'admin' || by === 'recording') return true
  if (by === 'revoked') return false
  const token = TOKENS[by]
  const reaches = (limit) => ACTIONS.indexOf(action) <= ACTIONS.indexOf(limit)
  const isHeld = ({ subject }) => {
    if (subject.startsWith('token:')) return subject === `token:${by}`
    return token ? reaches(token.role) : subject === 'anonymous'
  }
  const permissions = [...site.grants.values()].filter(isHeld)
  if (token) {
    permissions.push({
      action: token.role,
      repository: token.repositories?.[0],
      groupId: token.groupIds?.[0],
    })
  }
  return permissions.some((permission) => reaches(permission.action) && covers(permission, place))
}

/** The statuses for a missing right; none if it is there. What one may not read can be a 404. */
export function denials(site: Site, by: string, action: string, place: Place): number[] {
  if (may(site, by, action, place)) return []
  const status = by in TOKENS ? 403 : 401
  return may(site, by, 'read', place) ? [status] : [status, 404]
}

function covers({ repository, groupId }, place: Place): boolean {
  if (repository !== undefined && repository !== place.repository) return false
  return groupId === undefined || groupId === place.artifact || isInGroup(place.artifact, groupId)
}
