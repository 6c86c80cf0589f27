/** The settings of `[routing]` that concern the whole node, before the router's are validated. */
import { BUNDLED_ROUTER } from '../../platform/index.ts'
import { isSameName } from '../../slice/index.ts'
import type { Config } from './config.ts'

export function routerSettingOf(
  { given, services }: Pick<Config, 'given' | 'services'>,
  name: string,
): unknown {
  const [table = services[BUNDLED_ROUTER]] = Object.values(given.pick(['routing']))
  return Object.entries(table ?? {}).find(([key]) => isSameName(key, name))?.[1]
}

/** Returns `acme_directory`, which may also be in `[routing]`. */
export function acmeDirectoryOf(config: Config): unknown {
  return config.acmeDirectory ?? routerSettingOf(config, 'acme_directory')
}
