import { execFileSync } from 'node:child_process'
import { type Browser, chromium } from 'playwright-core'

/** The `chromium` of the system, without a window. */
export function launchChromium(): Promise<Browser> {
  const executablePath = execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' })
  return chromium.launch({ executablePath: executablePath.trim(), args: ['--disable-gpu'] })
}
