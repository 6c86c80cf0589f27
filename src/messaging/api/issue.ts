import type * as z from 'zod/mini'
import { suggestion } from '../../slice/index.ts'

const TYPE_NAMES: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  int: 'a whole number',
  number: 'a number',
  object: 'an object',
  record: 'an object',
  string: 'text',
}

/** Length at which field names are truncated in errors, enough to recognise the field. */
const NAME_LENGTH_MAX = 80

/** Describes a validation issue in a request. `zod/mini` itself says only "Invalid input". */
export function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'unrecognized_keys': {
      const fieldNames = Object.keys((issue.inst as z.ZodMiniObject).shape)
      const name = (issue.keys[0] ?? '').slice(0, NAME_LENGTH_MAX)
      const validFields =
        fieldNames.length === 0
          ? '; no fields are allowed'
          : `; valid fields: ${fieldNames.join(', ')}`
      return `there is no field '${name}'${suggestion(name, fieldNames) || validFields}`
    }
    case 'invalid_type': {
      const expected = `must be ${TYPE_NAMES[issue.expected] ?? issue.expected}`
      return issue.input === undefined ? `is missing, and ${expected}` : expected
    }
    case 'invalid_value':
      return `must be ${issue.values.map((value) => JSON.stringify(value)).join(' or ')}`
    case 'invalid_key':
      return issue.issues[0]?.message
    case 'too_small':
      return describeLimit(issue.origin, `at least ${issue.minimum}`)
    case 'too_big':
      return describeLimit(issue.origin, `at most ${issue.maximum}`)
    default:
      return undefined
  }
}

function describeLimit(origin: string, limit: string): string {
  return origin === 'array' ? `must have a length of ${limit}` : `must be ${limit}`
}
