/** The settings that a service declares, and the schemas that validate their values. */
import type { SettingValues } from 'aether/slice'
import * as z from 'zod/mini'
import { parseBytes, parseDuration } from '../../base/quantity.ts'
import { PORT_MAX } from '../../base/sockets.ts'
import { boolean, integer, quantity } from '../setting-types.ts'
import { isSameName } from '../settings.ts'

const Amount = z.union([z.number(), z.string()], {
  error: 'must be a number, or a string with a unit such as "64MB"',
})

/** The declaration of one setting in a descriptor. */
export const Setting = z.strictObject({
  /** `string`, `boolean`, `integer`, `bytes`, `duration`, `port`, `networks` or `certificates`. */
  type: z.enum([
    'string',
    'boolean',
    'integer',
    'bytes',
    'duration',
    'port',
    'networks',
    'certificates',
  ]),
  /** A one-line description of the setting. */
  description: z.optional(z.string()),
  /** The value if none is given. */
  default: z.optional(z.unknown()),
  /** The minimum value of an integer, a size or a duration. */
  min: z.optional(Amount),
  /** The maximum value. */
  max: z.optional(Amount),
  /** The process receives the setting through the feed, so a change needs no restart. */
  reload: z.optional(z.boolean()),
})

export type Setting = z.output<typeof Setting>

/** Setting declarations by camelCase name. */
export type DeclaredSettings = Readonly<Record<string, Setting>>

export type { SettingValues }

/** Returns the schema of a table with the declared settings. */
export function schemaOfSettings(declared: DeclaredSettings) {
  const shape = Object.entries(declared).map(([name, setting]) => {
    const schema = schemaOfValue(setting)
    const fallback = setting.default ?? (isList(setting) ? [] : undefined)
    return [name, fallback === undefined ? z.optional(schema) : z.prefault(schema, fallback)]
  })
  return z.strictObject(Object.fromEntries(shape)) as z.ZodMiniType<SettingValues>
}

/** Returns the valid values in `table`. Missing and invalid settings get their defaults. */
export function validSettings(declared: DeclaredSettings, table: object): SettingValues {
  const values = Object.entries(declared).map(([name, setting]) => {
    const schema = SCHEMAS.get(setting) ?? schemaOfSettings({ value: setting })
    SCHEMAS.set(setting, schema)
    const value = Object.entries(table).find(([key]) => isSameName(key, name))?.[1]
    const parsed = z.safeParse(schema, { value })
    if (parsed.success) return [name, parsed.data['value']]
    const defaults = z.safeParse(schema, {})
    return [name, defaults.data?.['value']]
  })
  return Object.fromEntries(values)
}

/**
 * Schema cache. The node reads all service settings every second, and schemas are slow to build.
 */
const SCHEMAS = new WeakMap<Setting, z.ZodMiniType<SettingValues>>()

/** Reports whether the process receives the setting through the feed instead of at startup. */
export function isReloaded({ type, reload = false }: Setting): boolean {
  return reload || type === 'certificates'
}

/** Reports whether a validated value is set. An empty list counts as unset. */
export function isGiven(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined
}

export function schemaOfValue(setting: Setting): z.ZodMiniType {
  switch (setting.type) {
    case 'string':
      return z.string()
    case 'boolean':
      return boolean()
    case 'integer':
      return integer(Number(setting.min ?? 0), Number(setting.max ?? Number.MAX_SAFE_INTEGER))
    case 'port':
      return integer(1, PORT_MAX)
    case 'bytes':
      return boundedQuantity(setting, parseBytes, 'an amount of memory', '64MB')
    case 'duration':
      return boundedQuantity(setting, parseDuration, 'a duration', '10m')
    case 'networks':
      return oneOrMore(z.string().check(z.refine(isNetwork, NETWORK_RULE)))
    case 'certificates':
      return oneOrMore(z.string().check(z.minLength(1)))
  }
}

function isList({ type }: Setting): boolean {
  return type === 'networks' || type === 'certificates'
}

function boundedQuantity(
  { min, max }: Setting,
  parse: (value: string | number) => number | undefined,
  description: string,
  example: string,
) {
  const hint = describeRange(min, max) ?? `such as "${example}"`
  const parseBound = (bound: Setting['min']) => (bound === undefined ? undefined : parse(bound))
  return quantity(parse, `must be ${description} ${hint}`, parseBound(min), parseBound(max))
}

function describeRange(min: Setting['min'], max: Setting['max']): string | undefined {
  if (min === undefined && max === undefined) return undefined
  if (min === undefined) return `up to ${JSON.stringify(max)}`
  if (max === undefined) return `from ${JSON.stringify(min)}`
  return `from ${JSON.stringify(min)} to ${JSON.stringify(max)}`
}

/** Returns a list schema that also accepts a single string. */
function oneOrMore(item: z.ZodMiniType<string, string>) {
  const single = z.pipe(
    z.string(),
    z.transform((text) => [text]),
  )
  return z.pipe(z.union([z.array(z.string()), single], { error: LIST_RULE }), z.array(item))
}

function isNetwork(text: string): boolean {
  const formats = [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]
  return formats.some((format) => z.safeParse(format, text).success)
}

const LIST_RULE = 'must be text in quotes, or a list like ["a", "b"]'
const NETWORK_RULE = 'must be an address or a network such as 10.0.0.0/8'
