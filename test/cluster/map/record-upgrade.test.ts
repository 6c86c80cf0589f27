import { expect, test } from 'vitest'
import { encodeBinary } from '../../../src/base/binary.ts'
import { concat } from '../../../src/base/bytes.ts'
import type { NodeId, RequestId } from '../../../src/base/ids.ts'
import { writeVersion } from '../../../src/base/write-version.ts'
import { prefixEnd, recordPrefix } from '../../../src/cluster/map/key.ts'
import { openReplicatedMap, type ReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { partitionOf } from '../../../src/cluster/map/partitioning.ts'
import { decodeRecord } from '../../../src/cluster/map/replica/record.ts'
import type { Storage } from '../../../src/storage/storage.disk.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openTwinStorage, resideOnTwin, type Tenant } from '../fixture.ts'

const partition = partitionOf('s', 'p')

async function openMap({ engine, highWater }: Storage): Promise<Tenant<ReplicatedMap>> {
  const map = await openReplicatedMap({ engine, highWater, self: 'node-1' as NodeId })
  return { tenant: map, close: () => map.close() }
}

function write(map: ReplicatedMap, request: number) {
  const operation = { kind: 'put', sortKey: 'k', value: Uint8Array.of(request) } as const
  return map.space('s').write('p', [operation], { requestId: `r${request}` as RequestId })
}

/** Brings the records into the form that they had before format 2. */
async function age(disk: DiskTwin): Promise<DiskTwin> {
  const { engine, close } = await openTwinStorage(disk)
  const gte = recordPrefix(partition)
  const found = await engine.scan({ gte, lt: prefixEnd(gte), limit: 1_000 })
  const operations = found.flatMap(({ key, value }) => {
    const { version } = decodeRecord(value)
    const old = encodeBinary((writer) => writeVersion(writer.uint8(2).uint16(partition), version))
    return [
      { kind: 'delete' as const, key },
      { kind: 'put' as const, key: old, value: concat([Uint8Array.of(1), value.subarray(11)]) },
    ]
  })
  await engine.commit(operations)
  await close()
  return disk.kill()
}

test.each([3, 128, 200])(
  'after %i writes an older Aether has left its records go on',
  async (last) => {
    const disk = new DiskTwin()
    const before = await resideOnTwin(openMap, disk)
    for (let request = 1; request <= last; request++) await write(before.tenant, request)
    await before.close()
    const { tenant: map, restart } = await resideOnTwin(openMap, await age(disk.kill()))
    expect(await write(map, last - 2)).toMatchObject({ value: { version: { seq: last - 2 } } })
    expect(await write(map, last + 1)).toMatchObject({ value: { version: { seq: last + 1 } } })
    const { tenant: again, close } = await restart()
    expect(await write(again, last - 1)).toMatchObject({ value: { version: { seq: last - 1 } } })
    await close()
  },
)
