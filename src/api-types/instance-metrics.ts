import * as z from 'zod/mini'
import { endpoint } from './endpoint.ts'

export const listMetricsTargets = endpoint({
  method: 'GET',
  path: '/metrics/instances',
  summary: "List this node's instances that have metrics, for Prometheus HTTP service discovery",
  right: 'read',
  response: z.array(
    z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) }),
  ),
})

export const getInstanceMetrics = endpoint({
  method: 'GET',
  path: '/metrics/instances/{id}',
  summary: 'Scrape the metrics of an instance on this node',
  right: 'read',
  response: { mediaType: 'text/plain' },
})
