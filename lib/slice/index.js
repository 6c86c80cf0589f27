/**
 * What the author of a slice imports as `aether/slice`. It is plain JavaScript, since npm builds
 * nothing when it installs from Git.
 */

export { HttpError } from './reply.js'
export { route } from './route.js'

/** @import { AdminCall, AdminMethod, AdminSpec } from './admin.js' */
/** @import { Call, CallErrorKind, CallErrorOptions } from './index-types.js' */
/** @import { DefineBlueprintMethod, Method, MethodOptions, Schema } from './index-types.js' */
/** @import { SchemaIssue, Slice } from './index-types.js' */
/** @import { ConvertibleSchema, Validation } from './internal.js' */
/** @import { Result } from './ports.js' */

/**
 * What a module exports as `slice`: the platform starts it, calls its methods, and stops it.
 * Returned unchanged.
 * @template {Slice} const S
 * @param {S} slice
 * @returns {S}
 */
export function defineSlice(slice) {
  return slice
}

/**
 * A method that other slices call. `schema` is of any library that knows Standard Schema (Zod,
 * Valibot, ArkType); input that it refuses never reaches `run`. What `run` returns is sent as JSON.
 * @template Given, Checked, Output
 * @param {Schema<Given, Checked>} schema
 * @param {(input: Checked, call: Call) => Output | Promise<Output>} run
 * @param {MethodOptions} [options]
 * @returns {Method<Given, Output>}
 */
export function defineMethod(schema, run, { idempotent = false } = {}) {
  return {
    idempotent,
    async invoke(input, call) {
      const checking = schema['~standard'].validate(input)
      const checked = checking instanceof Promise ? await checking : checking
      if (checked.issues === undefined) return run(checked.value, /** @type {Call} */ (call))
      throw new CallError('refused-input', checked.issues.map(describe).join('; '))
    },
  }
}

/**
 * Defines a method of a service that works on the data of the calling blueprint. The node has
 * authenticated `call.blueprint`, and checked that the blueprint requires the service.
 */
export const defineBlueprintMethod = /** @type {DefineBlueprintMethod} */ (defineMethod)

/**
 * A method of a service for its operators: `POST /api/v1/services/<service>/<name>`, or
 * `aether admin <service> <name>`. The node checks the caller's right and writes the audit entry.
 * Throw a `CallError` to refuse: `refused-input` is 400, `unknown` 404, `overloaded` 503.
 * @template [Checked=undefined]
 * @param {AdminSpec<Checked>} spec
 * @param {(input: Checked, call: AdminCall) =>
 *   object | undefined | Promise<object | undefined>} run
 * @returns {AdminMethod}
 */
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
      /** @type {Validation} */
      const { value, issues } = (await input?.['~standard'].validate(given)) ?? {}
      if (issues !== undefined) return refused('refused-input', issues.map(describe).join('; '))
      try {
        return { ok: true, value: (await run(/** @type {Checked} */ (value), call)) ?? {} }
      } catch (cause) {
        // An error of a call that the method has made is not its answer.
        if (!(cause instanceof CallError) || cause.method !== undefined) throw cause
        return refused(cause.kind, cause.message)
      }
    },
  }
}

/**
 * By Standard JSON Schema, if the library has it.
 * @param {ConvertibleSchema | undefined} schema
 * @param {'input' | 'output'} side
 */
function jsonSchemaOf(schema, side) {
  const convert = schema?.['~standard'].jsonSchema?.[side]
  if (convert === undefined) return undefined
  const { $schema: _, ...json } = convert({ target: 'draft-2020-12' })
  return json
}

/**
 * @param {CallErrorKind} kind
 * @param {string} detail
 * @returns {Result<never, object>}
 */
function refused(kind, detail) {
  return { ok: false, error: { kind: ADMIN_KINDS[kind] ?? kind, detail } }
}

/**
 * The kinds of refusals in the management API.
 * @type {Partial<Record<CallErrorKind, string>>}
 */
const ADMIN_KINDS = {
  'refused-input': 'invalid',
  unknown: 'not-found',
  overloaded: 'unavailable',
  'no-instance': 'unavailable',
  timeout: 'outcome-unknown',
}

/**
 * Why a call has no result. Throw one in a method to tell the caller why; it learns nothing of
 * other errors.
 */
export class CallError extends Error {
  /** @override */
  name = 'CallError'
  /**
   * @readonly
   * @type {CallErrorKind}
   */
  kind
  /**
   * The method that was called, as `inventory.reserve`; `context` for maps, caches and routes;
   * undefined for an error of your own.
   * @readonly
   * @type {string | undefined}
   */
  method

  /**
   * @param {CallErrorKind} kind
   * @param {string} message
   * @param {CallErrorOptions} [options]
   */
  constructor(kind, message, { method, ...options } = {}) {
    super(message, options)
    this.kind = kind
    this.method = method
  }

  /**
   * A slice contains this file, and so does the platform: each has a class of its own.
   * @override
   * @param {unknown} value
   */
  static [Symbol.hasInstance](value) {
    return value instanceof Error && value.name === 'CallError'
  }
}

/** @param {SchemaIssue} issue */
function describe({ message, path = [] }) {
  const keys = path.map((part) => (typeof part === 'object' ? part.key : part))
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`
}
