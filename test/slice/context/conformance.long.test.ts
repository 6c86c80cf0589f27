import { afterEach, describe } from 'vitest'
import { blobStoreConformance } from '../../support/conformance/blob-store.ts'
import { describeControlStore } from '../../support/conformance/control.ts'
import { describeMap } from '../../support/conformance/map.ts'
import { ContextNode } from './fixture.ts'

/** The service goes on with the same client while its node restarts. */
async function harnessOf(port: 'map' | 'control') {
  const node = await ContextNode.open()
  const harness = {
    tenant: node.client('flags')[port],
    restart: () => node.restart().then(() => harness),
    close: () => node.close(),
  }
  return harness
}

describeMap('the map of a service in its own process', () => harnessOf('map'))

describeControlStore(
  'the control state of a service in its own process',
  () => harnessOf('control'),
  'service/flags/'.length,
)

describe('the blobs of a service in its own process', () => {
  let node: ContextNode
  afterEach(() => node.close())

  blobStoreConformance(async () => {
    node = await ContextNode.open()
    return node.client('flags').blobs
  })
})
