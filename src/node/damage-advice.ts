import { AetherError, isDamage } from '../base/fault.ts'
import { shellWord } from '../base/shell-word.ts'
import { replacement } from '../cluster/index.ts'
import type { Config } from './config/config.ts'

/** Adds recovery instructions to a data corruption error. Returns other errors unchanged. */
export function withDamageAdvice(error: unknown, { data, cluster }: Config): unknown {
  if (!isDamage(error)) return error
  const salvage = [
    `  aether salvage <new directory> --data ${shellWord(data)}${cluster ? ' --config <file>' : ''}`,
    'aether salvage copies the readable data to <new directory>, and lists what is lost.',
  ]
  const steps =
    cluster === undefined
      ? [...salvage, 'Alternatively, start a node with a new data directory, and restore a backup:']
      : [
          replacement(cluster.id),
          'If this node is the only member:',
          ...salvage,
          'If no node has an intact data directory, create a cluster with new directories, and restore a backup:',
        ]
  const next = [
    'Restarting will not help. Check the disk, and stop any instances that are still running:',
    `  aether stop --data ${shellWord(data)}`,
    ...steps,
    '  aether backup restore <directory>',
  ].join('\n')
  const message = `the data directory ${data} is damaged: ${error.message}`
  return new AetherError('data-damaged', message, next, error)
}
