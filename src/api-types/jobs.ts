import * as z from 'zod/mini'
import { JobReport } from '../slice/service/index.ts'
import { endpoint } from './endpoint.ts'

export const getJobs = endpoint({
  method: 'GET',
  path: '/cluster/jobs',
  summary: 'List the background jobs of each node, with their last run and their last error',
  right: 'administer',
  response: z.object({
    jobs: z.array(z.extend(JobReport, { node: z.string() })),
    /** Nodes that are down, did not respond in time, or run an older version. */
    silent: z.array(z.string()),
  }),
})
