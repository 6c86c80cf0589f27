import { expect, test } from 'vitest'
import { missingService } from '../../../src/platform/services/missing-service.ts'

const ADD_CACHING = 'To add caching service:\n  aether infra install caching'

test('the error names the service, those that exist, and the remedy', () => {
  const available = [
    { name: 'artifact-repo', version: '1.0' },
    { name: 'http-routing', version: '2.0' },
  ]
  expect(
    missingService('caching', available, ['caching']).detail,
  ).toBe(`Blueprint deployment failed:

Required infrastructure service 'caching' not found.

Available services in infrastructure repository:
  - artifact-repo (v1.0)
  - http-routing (v2.0)

${ADD_CACHING}`)
})

test.each([
  ['caching', ADD_CACHING],
  ['cacheing', `Did you mean 'caching'? Correct the name in "requires".\n${ADD_CACHING}`],
  ['http_routing', `Did you mean 'http-routing'? Correct the name in "requires".`],
  [
    'ledger',
    'Aether also comes with caching. To add a service of your own, specify its jar:\n  aether infra install ledger.jar',
  ],
])('the missing service %s gets a remedy that works', (name, remedy) => {
  const { detail } = missingService(name, [{ name: 'http-routing', version: '1' }], ['caching'])
  expect(detail.split('\n\n').at(-1)).toBe(remedy)
})
