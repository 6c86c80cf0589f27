import { startSlices } from 'aether/slice/test'
import { describe } from 'vitest'
import { peer, probe } from '../support/conformance/probe-slice.ts'
import {
  type Ask,
  describeSliceContext,
  describeSliceLibrary,
} from '../support/conformance/slice-context.ts'

describe('the platform of unit tests', async () => {
  const configuration = { probe: { colour: 'blue' } }
  const started = await startSlices({ peer, probe }, { configuration })
  const methods: Readonly<Record<string, (input: unknown, options?: object) => Promise<unknown>>> =
    started.service('probe')
  const ask: Ask = (method, input, timeoutMs) =>
    methods[method]?.(input, timeoutMs === undefined ? {} : { timeoutMs }) ?? Promise.reject()
  describeSliceContext(ask)
  describeSliceLibrary(ask)
})
