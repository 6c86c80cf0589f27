import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

export const ROOT = join(import.meta.dirname, '../../..')
export const CHART = join(ROOT, 'deploy/helm')

/** Whether to skip tests for want of these commands, which `.ci/install-tools --all` brings. */
export function lacks(...commands: readonly string[]): boolean {
  if (process.env['AETHER_REQUIRE_CLIENTS'] === '1') return false
  return commands.some((command) => spawnSync('sh', ['-c', `command -v ${command}`]).status !== 0)
}
