import { endpoint } from './endpoint.ts'

const ANY_JSON = { mediaType: 'application/json' } as const

export const callMethod = endpoint({
  method: 'POST',
  path: '/call/{method+}',
  summary: 'Call a method of a slice or service, named as [<blueprint>/]<service>/<method>',
  // Callers that are neither administrators nor instances can reach only the services inside the
  // node, which check the caller's permissions.
  right: ['administer', 'instance', 'read:somewhere'],
  audit: false,
  body: ANY_JSON,
  otherStatuses: { 204: 'The method returned no value' },
  response: ANY_JSON,
})

export const openCallConnection = endpoint({
  method: 'GET',
  path: '/call',
  summary: 'Upgrade the connection to the framed call protocol',
  right: ['administer', 'instance'],
  status: 101,
})
