import { expect, onTestFinished, test, vi } from 'vitest'
import { Jobs } from '../../../src/base/jobs.ts'
import { ok } from '../../../src/base/result.ts'
import { artifactsOf } from '../../../src/node/artifacts.ts'
import { ServiceCatalog } from '../../../src/platform/services/catalog.driver.ts'
import { ServiceChanges } from '../../../src/platform/services/service-changes.driver.ts'
import { ServiceStore } from '../../../src/platform/services/service-store.driver.ts'
import { CLEANUPS, encodeRecord, SERVICES } from '../../../src/platform/state/records.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { writeJar } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { VirtualCluster } from '../virtual/cluster.ts'
import { newRequestId } from '../virtual/platform.ts'

test('a descriptor is added to the record although the first read of the jar fails', async () => {
  const cluster = new VirtualCluster()
  const { clock } = cluster
  cluster.heal()
  await clock.advance(1_000)
  const { control } = cluster.platform('n1')
  const jar = await writeJar(temporaryDirectory(), 'queue.jar', {
    'META-INF/MANIFEST.MF': 'Slice-Artifact: g:queue:1.0.0\nSlice-Main: main.mjs\n\n',
    'META-INF/aether/service.toml': 'section = "queues"',
  })
  const paths = [`${jar}.missing`]
  const state = new PlatformState(control, clock)
  const changes = new ServiceChanges({
    state,
    store: new ServiceStore({ control, newRequestId }),
    jars: { path: async () => ok(paths.shift() ?? jar) },
    jobs: new Jobs({ clock, wallClock: clock, warn: () => {} }),
  })
  onTestFinished(() => changes.close())
  const current = { version: '1.0.0', jar: { digest: 'a'.repeat(64), reference: '1' } }
  const records = [
    { kind: 'put', key: `${SERVICES}queue`, value: encodeRecord({ isInside: false, current }) },
    // A pending cleanup makes the service required.
    { kind: 'put', key: `${CLEANUPS}shop`, value: encodeRecord({ services: ['queue'] }) },
  ]
  void control.write(records, { requestId: newRequestId() })

  await vi.waitFor(async () => {
    void state.read()
    await clock.advance(100)
    const { descriptor } = state.records.services.get('queue').record.current
    expect(descriptor).toMatchObject({ section: 'queues' })
  }, 4_000)
})

test('a version is unavailable, not missing, while the repository is down', async () => {
  const artifacts = artifactsOf({ call: () => Promise.reject(new Error('it is not active')) })
  const bundled = async () => [{ name: 'queue', version: '1.0.0' }]
  const catalog = new ServiceCatalog({ artifacts, bundled })
  const { error } = await catalog.load('queue', '2.0.0')
  expect(error).toEqual({ kind: 'unavailable', detail: 'it is not active' })
})
