/**
 * Ways in which a request identifies a stage. The build that `aether stage run` starts sends a
 * marker in its user agent or after its token. A marker is not secret and grants no permissions:
 * the server only uses it for routing.
 */

/** Prefix of a stage's name under `/repository/`. The stage id follows it. */
export const STAGE_PREFIX = 'stage-'

/** Length of a stage id, in hex digits. */
export const STAGE_ID_LENGTH = 12

/**
 * Suffix of a stage view: `<stage URL>-in/<repository>` serves the repository with the stage
 * overlaid.
 */
export const STAGE_VIEW_SUFFIX = '-in'

const MARKER = new RegExp(`aether-stage-([0-9a-f]{${STAGE_ID_LENGTH}})`)
const TOKEN_SUFFIX = new RegExp(`\\.${MARKER.source}$`)

export function stageMarker(id: string): string {
  return `aether-stage-${id}`
}

/** Returns the stage id of the marker in a user agent or token. */
export function findMarkedStage(text: string): string | undefined {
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
