/** The settings of a service in `aether.toml`, checked against its descriptor. */
import * as z from 'zod/mini'
import { ok, type Result } from '../../base/result.ts'
import { snakeCase } from '../../base/text.ts'
import { isSameName, readSettings, SETTINGS_VENDOR } from '../../slice/index.ts'
import {
  isGiven,
  type ServiceDescriptor,
  type SettingValues,
  schemaOfSettings,
} from '../../slice/service/index.ts'
import { type Config, SETTING_NAMES } from '../config/config.ts'
import { type ConfigRefusal, refuse } from '../config/given.ts'

/** The table that the operator has written for a service. */
export type GivenTable = {
  /** `['services', name]`, or the service's own section. */
  readonly path: readonly string[]
  readonly table: unknown
}

type Sources = Pick<Config, 'given' | 'services'>

/** `section` is the one that the service's bundled jar claims, if any. */
export function givenTableOf(
  { given, services }: Sources,
  service: string,
  section: string | undefined,
): Result<GivenTable, ConfigRefusal> {
  const path = ['services', service]
  const general = Object.hasOwn(services, service) ? services[service] : undefined
  const [own] = Object.entries(given.pick(section === undefined ? [] : [section]))
  if (own === undefined) return ok({ path, table: general ?? {} })
  const [key, table] = own
  if (general === undefined) return ok({ path: [key], table })
  const sentence = `[${key}] and [services.${service}] configure the same service: keep only one of these sections`
  return refuse(given.locate(sentence, path, []))
}

/** Splits off the keys that are not among `names`. */
export function selectKeys(
  { path, table }: GivenTable,
  names: readonly string[],
): GivenTable & { readonly others: readonly string[] } {
  if (typeof table !== 'object' || table === null) return { path, table, others: [] }
  const isNamed = (key: string) => names.some((name) => isSameName(name, key))
  return {
    path,
    table: Object.fromEntries(Object.entries(table).filter(([key]) => isNamed(key))),
    others: Object.keys(table).filter((key) => !isNamed(key)),
  }
}

/** The values with their defaults. A refusal names the line, the value and what is expected. */
export function checkSettings(
  { given }: Sources,
  { path, table }: GivenTable,
  descriptor: ServiceDescriptor,
): Result<SettingValues, ConfigRefusal> {
  // Under its whole name, so that messages have that.
  const name = path.join('.')
  const schema = z.object({ [name]: schemaOfSettings(descriptor.settings) })
  const read = readSettings(schema, { [name]: table })
  if (read.issues !== undefined) {
    const faults = read.issues.map(({ message, path: inner = [] }) => {
      const issue = { message, path: [...path, ...inner.slice(1)] }
      return given.explain(issue, SETTINGS_VENDOR, SETTING_NAMES)
    })
    return refuse(...faults)
  }
  const values = read.value[name] ?? {}
  for (const { portSetting = '', onlyWith } of Object.values(descriptor.listeners)) {
    if (onlyWith === undefined || isGiven(values[onlyWith]) || !isGiven(values[portSetting]))
      continue
    const key = snakeCase(portSetting)
    const sentence = `${key} needs ${snakeCase(onlyWith)} in the same section`
    return refuse(given.locate(sentence, [...path, key], []))
  }
  return ok(values)
}
