import { shellWord } from '../base/shell-word.ts'

/** The way out of a claim, as refusals, the command line and the console print it. */
export function shareCommand(target: string, upstream?: string): string {
  const command = `aether claim share ${shellWord(target)} --with `
  return command + (upstream === undefined ? '<proxy repository>' : shellWord(upstream))
}
