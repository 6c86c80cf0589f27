/** Extracts the stage id from a request. */
import type { IncomingMessage } from 'node:http'
import {
  findMarkedStage,
  STAGE_ID_LENGTH,
  STAGE_PREFIX,
  STAGE_VIEW_SUFFIX,
} from '../../base/stage-marker.ts'
import type { Repositories } from '../repositories/repository.ts'

const ID = `([0-9a-f]{${STAGE_ID_LENGTH}})`
const NAME = new RegExp(`^${STAGE_PREFIX}${ID}$`)
const VIEW = new RegExp(
  `^((?:https?://[^/]*)?/repository)/${STAGE_PREFIX}${ID}${STAGE_VIEW_SUFFIX}(/.*)`,
)

/**
 * Returns the stage id in a repository name from a URL. An actual repository with that name takes
 * precedence.
 */
export function parseStageName(repositories: Repositories, name: string): string | undefined {
  return Object.hasOwn(repositories.settings, name) ? undefined : NAME.exec(name)?.[1]
}

/**
 * Splits a view URL (`/repository/stage-<id>-in/…`) into the stage id and the URL without the
 * stage.
 */
export function parseViewUrl(
  url: string,
): { readonly id: string; readonly url: string } | undefined {
  const [, mount, id, rest] = VIEW.exec(url) ?? []
  return id === undefined ? undefined : { id, url: `${mount}${rest}` }
}

/** Returns the stage id that a build has added to its user agent or appended to its token. */
export function parseStageMarker({ headers }: IncomingMessage): string | undefined {
  const { authorization = '', 'user-agent': userAgent = '' } = headers
  const credentials = /^basic /i.test(authorization)
    ? Buffer.from(authorization.slice('basic '.length), 'base64').toString('latin1')
    : authorization
  return findMarkedStage(userAgent) ?? findMarkedStage(credentials)
}
