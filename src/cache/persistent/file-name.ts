import { sha256Hex } from '../../base/hash.ts'

/** Folder that holds all cache files, relative to the service's data directory. */
export const CACHES_FOLDER = 'caches'

/** Returns the folder that holds a blueprint's cache files. */
export function folderOf(blueprint: string): string {
  return `${CACHES_FOLDER}/${sha256Hex(blueprint)}`
}

/** Returns the journal path for a full cache name such as `shop/prices`. */
export function fileOf(cache: string): string {
  const [blueprint = '', name = ''] = cache.split('/')
  return `${folderOf(blueprint)}/${sha256Hex(name)}`
}
