/**
 * The entry point `aether/slice` for slice authors. It is plain JavaScript, because npm runs no
 * build when it installs from Git.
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
 * Defines the `slice` export of a module, which the platform starts, calls and stops. Returns its
 * argument unchanged.
 * @template {Slice} const S
 * @param {S} slice
 * @returns {S}
 */
export function defineSlice(slice) {
  return slice
}

/**
 * Defines a method that other slices can call. `schema` comes from any Standard Schema library
 * (Zod, Valibot, ArkType), and invalid input never reaches `run`. The result of `run` is sent as
 * JSON.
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
      const validation = schema['~standard'].validate(input)
      const result = validation instanceof Promise ? await validation : validation
      if (result.issues === undefined) return run(result.value, /** @type {Call} */ (call))
      const text = onlyParameterOf(input)
      const unwrapped = text === undefined ? result : await schema['~standard'].validate(text)
      if (unwrapped.issues === undefined) return run(unwrapped.value, /** @type {Call} */ (call))
      throw new CallError('refused-input', result.issues.map(describeIssue).join('; '))
    },
  }
}

/**
 * Unwraps the object that a route such as `getOrder(orderId)` sends, as the Java library does.
 * @param {unknown} input
 * @returns {string | undefined}
 */
function onlyParameterOf(input) {
  if (typeof input !== 'object' || input === null || Array.isArray(input)) return undefined
  const values = Object.values(input)
  return values.length === 1 && typeof values[0] === 'string' ? values[0] : undefined
}

/**
 * Defines a method of a service that works on the data of the calling blueprint. The node has
 * authenticated `call.blueprint`, and checked that the blueprint requires the service.
 */
export const defineBlueprintMethod = /** @type {DefineBlueprintMethod} */ (defineMethod)

/**
 * Defines a method that a service's operators call with `POST /api/v1/services/<service>/<name>` or
 * `aether admin <service> <name>`. The node checks the caller's permission and writes the audit
 * entry. To return an error, throw a `CallError`: `refused-input` becomes 400, `unknown` 404, and
 * `overloaded` 503.
 * @template [Checked=undefined]
 * @param {AdminSpec<Checked>} spec
 * @param {(input: Checked, call: AdminCall) =>
 *   object | undefined | Promise<object | undefined>} run
 * @returns {AdminMethod}
 */
export function defineAdminMethod({ input, output, right = 'administer', ...spec }, run) {
  const defaultAudit = spec.readOnly
    ? undefined
    : { action: 'call', subject: `admin method ${spec.name}` }
  const audit = spec.audit ?? defaultAudit
  return {
    describe: () => ({
      ...spec,
      right,
      audit,
      input: jsonSchemaOf(input, 'input') ?? { type: 'object' },
      output: jsonSchemaOf(output, 'output') ?? {},
    }),
    async invoke(rawInput, call) {
      /** @type {Validation} */
      const { value, issues } = (await input?.['~standard'].validate(rawInput)) ?? {}
      if (issues !== undefined)
        return adminError('refused-input', issues.map(describeIssue).join('; '))
      try {
        const result = await run(/** @type {Checked} */ (value), call)
        return { ok: true, value: result ?? {} }
      } catch (cause) {
        // Only the method's own `CallError` goes to the caller, not the error of a nested call.
        if (!(cause instanceof CallError) || cause.method !== undefined) throw cause
        return adminError(cause.kind, cause.message)
      }
    },
  }
}

/**
 * Converts a schema to JSON Schema. Returns undefined if its library does not support that.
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
function adminError(kind, detail) {
  return { ok: false, error: { kind: ADMIN_KINDS[kind] ?? kind, detail } }
}

/**
 * The error kinds of the management API, by call error kind.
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
 * The error of a failed call. Throw it in a method to give the caller a reason. The details of
 * other errors are hidden from the caller.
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
   * The method that failed, such as `inventory.reserve`. It is `context` for maps, caches and
   * routes, and undefined for an error that you throw yourself.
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
   * Matches by name, because the slice and the platform each bundle their own copy of this class.
   * @override
   * @param {unknown} value
   */
  static [Symbol.hasInstance](value) {
    return value instanceof Error && value.name === 'CallError'
  }
}

/** @param {SchemaIssue} issue */
function describeIssue({ message, path = [] }) {
  const keys = path.map((part) => (typeof part === 'object' ? part.key : part))
  return keys.length === 0 ? message : `${keys.join('.')}: ${message}`
}
