import { shellWord } from '../base/shell-word.ts'
import type { PauseReason } from './backup-status.ts'

export const PAUSE_TEXTS: Readonly<Record<PauseReason, string>> = {
  empty: 'scheduled backups begin when the server has data',
  restored: 'scheduled backups are paused, because this server was restored and may be a test copy',
  superseded:
    'scheduled backups are paused, because another copy of this server took the newest backup',
}

export const HOLD_TEXT =
  'this server was restored and may be a test copy, so it runs no applications, sends no webhooks and orders no certificates'

export const TAKE_OVER_ADVICE = 'if this is the production server, run: aether backup take-over'

export function resumeAdvice(directory: string): string {
  return `if this is the production server, run on it: aether backup setup ${shellWord(directory)}`
}
