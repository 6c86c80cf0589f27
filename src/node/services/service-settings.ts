/** Reads a service's settings from `aether.toml`, and validates them against its descriptor. */
import * as z from 'zod/mini'
import { ok, type Result } from '../../base/result.ts'
import { snakeCase } from '../../base/text.ts'
import { isSameName, readSettings, SETTINGS_VENDOR } from '../../slice/index.ts'
import {
  isGiven,
  isRouter,
  type ServiceDescriptor,
  type SettingValues,
  schemaOfSettings,
} from '../../slice/service/index.ts'
import { type Config, SETTING_NAMES } from '../config/config.ts'
import { type ConfigRefusal, refuse } from '../config/given.ts'

/** The unvalidated TOML table for a service. */
export type ServiceTable = {
  /** Location of the table: `['services', name]`, or the service's own section. */
  readonly path: readonly string[]
  readonly table: unknown
}

type Sources = Pick<Config, 'given' | 'services'>

/**
 * Finds a service's table. `section` is the top-level section that its bundled jar declares, if
 * any.
 */
export function findServiceTable(
  { given, services }: Sources,
  service: string,
  section: string | undefined,
): Result<ServiceTable, ConfigRefusal> {
  const path = ['services', service]
  const nestedTable = Object.hasOwn(services, service) ? services[service] : undefined
  const [ownSection] = section === undefined ? [] : Object.entries(given.pick([section]))
  if (ownSection === undefined) return ok({ path, table: nestedTable ?? {} })
  const [key, table] = ownSection
  if (nestedTable === undefined) return ok({ path: [key], table })
  const sentence = `[${key}] and [services.${service}] configure the same service: keep only one of these sections`
  return refuse(given.locate(sentence, path))
}

/** Keeps the keys that are in `names`, and lists the remaining keys in `others`. */
export function selectKeys(
  { path, table }: ServiceTable,
  names: readonly string[],
): ServiceTable & { readonly others: readonly string[] } {
  if (typeof table !== 'object' || table === null) return { path, table, others: [] }
  const isNamed = (key: string) => names.some((name) => isSameName(name, key))
  return {
    path,
    table: Object.fromEntries(Object.entries(table).filter(([key]) => isNamed(key))),
    others: Object.keys(table).filter((key) => !isNamed(key)),
  }
}

/**
 * Validates the table and applies defaults. An error names the line, the value and what is
 * expected.
 */
export function checkSettings(
  { given }: Sources,
  { path, table }: ServiceTable,
  descriptor: ServiceDescriptor,
): Result<SettingValues, ConfigRefusal> {
  // Nest the table under its full name, so that error messages include that name.
  const name = path.join('.')
  const schema = z.object({ [name]: schemaOfSettings(descriptor.settings) })
  const read = readSettings(schema, { [name]: table })
  if (read.issues !== undefined) {
    const errors = read.issues.map(({ kind, message, path: inner = [] }) => {
      const issue = { kind, message, path: [...path, ...inner.slice(1)] }
      return given.explain(issue, SETTINGS_VENDOR, SETTING_NAMES)
    })
    return refuse(...errors)
  }
  const values = read.value[name] ?? {}
  for (const { portSetting = '', onlyWith } of Object.values(descriptor.listeners)) {
    // Reject a port for a listener that is disabled because its `onlyWith` setting is missing.
    if (onlyWith === undefined || isGiven(values[onlyWith])) continue
    if (!isGiven(values[portSetting])) continue
    const key = snakeCase(portSetting)
    const orAcme = isRouter(descriptor) && 'acme' in descriptor.settings ? ' or acme = true' : ''
    const sentence = `${key} needs ${snakeCase(onlyWith)}${orAcme} in the same section`
    return refuse(given.locate(sentence, [...path, key]))
  }
  return ok(values)
}
