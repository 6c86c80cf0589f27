/**
 * What the author of a slice imports as `aether/slice`; `index.d.ts` describes it. It is plain
 * JavaScript, since npm builds nothing when it installs from Git.
 */

export { HttpError } from './reply.js'
export { route } from './route.js'

export function defineSlice(slice) {
  return slice
}

export function defineMethod(schema, run, { idempotent = false } = {}) {
  return {
    idempotent,
    async invoke(input, call) {
      const checking = schema['~standard'].validate(input)
      const checked = checking instanceof Promise ? await checking : checking
      if (checked.issues === undefined) return run(checked.value, call)
      throw new CallError('refused-input', checked.issues.map(describe).join('; '))
    },
  }
}

export { defineMethod as defineBlueprintMethod }

export function defineAdminMethod({ input, output, right = 'administer', ...spec }, run) {
  const byName = { action: 'call', subject: `admin method ${spec.name}` }
  const audit = spec.audit ?? (spec.readOnly ? undefined : byName)
  return {
    describe: () => ({
      ...spec,
      right,
      audit,
      input: jsonSchemaOf(input, 'input') ?? { type: 'object' },
      output: jsonSchemaOf(output, 'output') ?? {},
    }),
    async invoke(given, call) {
      const { value, issues } = (await input?.['~standard'].validate(given)) ?? {}
      if (issues !== undefined) return refused('refused-input', issues.map(describe).join('; '))
      try {
        return { ok: true, value: (await run(value, call)) ?? {} }
      } catch (cause) {
        // An error of a call that the method has made is not its answer.
        if (!(cause instanceof CallError) || cause.method !== undefined) throw cause
        return refused(cause.kind, cause.message)
      }
    },
  }
}

/** By Standard JSON Schema, if the library has it. */
function jsonSchemaOf(schema, side) {
  const convert = schema?.['~standard'].jsonSchema?.[side]
  if (convert === undefined) return undefined
  const { $schema: _, ...json } = convert({ target: 'draft-2020-12' })
  return json
}

function refused(kind, detail) {
  return { ok: false, error: { kind: ADMIN_KINDS[kind] ?? kind, detail } }
}

/** The kinds of refusals in the management API. */
const ADMIN_KINDS = {
  'refused-input': 'invalid',
  unknown: 'not-found',
  overloaded: 'unavailable',
  'no-instance': 'unavailable',
  timeout: 'outcome-unknown',
}

export class CallError extends Error {
  constructor(kind, message, { method, ...options } = {}) {
    super(message, options)
    this.name = 'CallError'
    this.kind = kind
    this.method = method
  }

  /** A slice contains this file, and so does the platform: each has a class of its own. */
  static [Symbol.hasInstance](value) {
    return value instanceof Error && value.name === 'CallError'
  }
}

function describe({ message, path = [] }) {
  const keys = path.map((part) => (typeof part === 'object' ? part.key : part))
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`
}
