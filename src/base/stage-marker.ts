/**
 * How requests name a stage. The build of `aether stage run` sends a marker in its user agent or
 * after its token. A marker is no secret and grants nothing: it only tells the server where to route.
 */

/** Below `/repository/`, a stage has this and its id for a name. */
export const STAGE_PREFIX = 'stage-'

/** Of a stage's id, in hex. */
export const STAGE_ID_LENGTH = 12

/** `<URL of a stage>-in/<repository>` is that repository with the stage on top. */
export const STAGE_VIEW_SUFFIX = '-in'

const MARKER = new RegExp(`aether-stage-([0-9a-f]{${STAGE_ID_LENGTH}})`)
const TOKEN_SUFFIX = new RegExp(`\\.${MARKER.source}$`)

export function stageMarker(id: string): string {
  return `aether-stage-${id}`
}

/** Returns the stage id of the marker in a user agent or token. */
export function markedStageIn(text: string): string | undefined {
  return MARKER.exec(text)?.[1]
}

export function withStageMarker(token: string, id: string): string {
  return `${withoutStageMarker(token)}.${stageMarker(id)}`
}

export function withoutStageMarker(token: string): string {
  return token.replace(TOKEN_SUFFIX, '')
}

export function stageView(stageUrl: string, repository: string): string {
  return `${stageUrl}${STAGE_VIEW_SUFFIX}/${repository}`
}
