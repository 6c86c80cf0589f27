/** Makes the manual's pictures of the sample of `npm run dev`. */
import { join } from 'node:path'
import { TOUR } from '../dev/company/deploy.ts'
import { startSample } from '../dev/start.ts'
import { launchChromium } from './chromium.ts'

const PICTURES = [
  { name: 'home', path: '/', height: 800, texts: ['Most used', 'Add users.', '2 vulnerable'] },
  {
    name: 'artifact',
    path: '/artifacts/com.acme.payments/ledger-client',
    height: 1_000,
    texts: ['in 30 days'],
  },
  { name: 'tree', path: TOUR['Why this version?'], height: 650, texts: ['wins because'] },
]

const { url, token, stop } = await startSample()
try {
  await using browser = await launchChromium()
  for (const { name, path, height, texts } of PICTURES) {
    const page = await browser.newPage({ viewport: { width: 1280, height } })
    await page.goto(`${url}/console${path}#dev-token=${token}`)
    for (const text of texts) await page.getByText(text).waitFor()
    // Plots and the tabs' counts follow the text.
    await page.waitForTimeout(1_000)
    const file = join(import.meta.dirname, `../../docs/console-${name}.png`)
    await page.screenshot({ path: file })
    console.log(file)
  }
} finally {
  await stop()
}
