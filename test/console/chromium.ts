import { execFileSync } from 'node:child_process'
import { type Browser, chromium } from 'playwright-core'

/** The headless shell needs less than half the CPU time, but only Debian packages it. */
const FIND_PROGRAM = 'command -v chromium-headless-shell || command -v chromium'

/** The Chromium of the system, without a window. */
export function launchChromium(): Promise<Browser> {
  const executablePath = execFileSync('sh', ['-c', FIND_PROGRAM], { encoding: 'utf8' })
  return chromium.launch({ executablePath: executablePath.trim(), args: ['--disable-gpu'] })
}
