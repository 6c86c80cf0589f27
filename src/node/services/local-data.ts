import * as z from 'zod/mini'
import { descriptorOf } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { ServiceConnections } from '../../slice/context/server/connections.http.ts'
import { platformCall } from './service-admin.ts'

/** Timeout for listing a service's data, so that a hung service cannot block a backup. */
const LIST_TIMEOUT_MS = 15_000

const ListResponse = z.object({ items: z.array(z.string()) })

/** Describes the data that exists only on the nodes' own disks, which backups leave out. */
export async function listLocalData(
  platform: Platform,
  connections: ServiceConnections,
): Promise<readonly string[]> {
  const directories = await platform.directories.list()
  const sliceData = directories.ok
    ? directories.value.flatMap(({ id, node, state }) =>
        state === 'deleting' ? [] : `the data directory of ${id} on ${node}`,
      )
    : ['all data directories of slices (listing them failed)']
  const serviceData = [...platform.state.records.services].map(async ([name, { record }]) => {
    const { dataDirectory, dataMethod } = descriptorOf(name, record.current)
    if (!dataDirectory) return []
    const canList = dataMethod !== undefined && platform.services.isRequired(name)
    const items = canList ? await requestItems(connections, name, dataMethod) : undefined
    return items ?? [`the data directories of the service ${name}`]
  })
  return [...sliceData, ...(await Promise.all(serviceData)).flat()]
}

async function requestItems(
  connections: ServiceConnections,
  service: string,
  method: string,
): Promise<readonly string[] | undefined> {
  const deadline = Promise.withResolvers<undefined>()
  using _timer = setTimeout(() => deadline.resolve(undefined), LIST_TIMEOUT_MS)
  const call = connections.callAdmin(service, method, {}, platformCall()).catch(() => undefined)
  const result = await Promise.race([call, deadline.promise])
  return result?.ok ? ListResponse.safeParse(result.value).data?.items : undefined
}
