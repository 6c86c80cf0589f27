/** Builds the zod schema of a repository setting from its declaration. */

import * as z from 'zod/mini'
import type { SettingDeclaration } from '../../api-types/repository-settings.ts'
import { abbreviateDuration, parseBytes, parseDuration } from '../../base/quantity.ts'
import { splitList } from '../../base/text.ts'
import { boolean, integer, quantity } from '../../slice/index.ts'

export function valueSchema(setting: SettingDeclaration): z.ZodMiniType {
  const { format, range, choices = [], requiredOf, mayBeSecret = false } = setting
  switch (setting.type) {
    case 'switch':
      return boolean()
    case 'integer':
      return range === undefined ? integer(1) : integer(...range)
    case 'size':
      return SizeOrZero
    case 'duration':
      return DurationText
    case 'url':
      return RemoteUrl
    case 'choice':
      return z.enum(choices)
    case 'statuses':
      return NotFoundStatuses
    case 'list':
      return requiredOf ? listSchema(format).check(z.minLength(1)) : listSchema(format)
    case 'text': {
      const options = { error: format?.rule ?? '', params: { isSentence: mayBeSecret } }
      return z.string().check(z.refine((text) => format?.pattern.test(text) ?? true, options))
    }
  }
}

/** Returns the schema of a list. It also accepts a single string, as in an environment variable. */
export function listSchema(format: SettingDeclaration['format']) {
  const example = format?.example === undefined ? '"a", "b"' : `"${format.example}"`
  const error = `must be a list like [${example}]`
  const list = z.union([z.array(z.string()), z.pipe(z.string(), z.transform(splitList))], { error })
  const member = format ? z.string().check(z.regex(format.pattern, format.rule)) : z.string()
  return z.pipe(list, z.array(member))
}

const RemoteUrl = z.string().check(
  z.regex(
    /^https?:\/\/[^/?#@\s]+(?:\/[^?#\s]*)?$/i,
    'must be the http:// or https:// URL of a Maven repository, without a username, ' +
      'password or query',
  ),
  z.overwrite((url) => url.replace(/\/+$/, '')),
)

const NotFoundStatuses = z.pipe(
  z.pipe(
    z.unknown(),
    z.transform((input) => splitList(String(input)).map(Number)),
  ),
  z.custom<number[]>(
    (statuses) => (statuses as number[]).every((each) => each === 401 || each === 403),
    'may contain only 401 and 403',
  ),
)

/** Reports whether a size is empty, or is zero with any unit. */
function isZero(size: string): boolean {
  const withoutUnit = size.replace(/(?<=0)\s*[kmgt]?i?b?$/i, '')
  return Number(withoutUnit) === 0
}

const SizeOrZero = quantity(
  (input) => (isZero(String(input)) ? 0 : parseBytes(input)),
  'must be a size such as "50GB", or 0 for no limit',
)

const DURATION_ERROR = 'must be a duration with a unit, such as "12h", "90d", "4w" or "1y"'
const DurationText = z.string({ error: DURATION_ERROR }).check(
  z.overwrite(abbreviateDuration),
  z.refine((text) => parseDuration(text) !== undefined, { error: DURATION_ERROR }),
)
