/** Steps that the journeys of administrators share. */
import type { Locator, Page } from 'playwright-core'

export function press(within: Page | Locator, name: string): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click()
}

export function follow(page: Page, name: string): Promise<void> {
  return page.getByRole('link', { name, exact: true }).first().click()
}

/** Fills text fields and chooses options, by their labels. Opens folded sections on the way. */
export async function fill(within: Page | Locator, fields: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(fields)) {
    const field = within.getByLabel(label, { exact: true })
    const section = field.locator('xpath=ancestor::details[not(@open)]/summary')
    await field.waitFor({ state: 'attached' })
    if ((await section.count()) > 0) await section.click()
    const isSelect = await field.evaluate(({ tagName }) => tagName === 'SELECT')
    await (isSelect ? field.selectOption(value) : field.fill(value))
  }
}

/** Opens a dialog with a button, fills it in, and waits until its submit button has succeeded. */
export async function submit(page: Page, button: string, fields = {}): Promise<void> {
  await press(page, button)
  const dialog = page.getByRole('dialog')
  await fill(dialog, fields)
  const form = await dialog.locator('form').elementHandle()
  await dialog.locator('[type=submit]').click()
  await form.waitForElementState('hidden')
}

/** The rows of a table that have all these texts. */
export function rows(page: Page, table: string, ...texts: (string | RegExp)[]): Locator {
  const all = page.getByRole('table', { name: table, exact: true }).locator('tbody tr')
  return texts.reduce((found, hasText) => found.filter({ hasText }), all)
}

/** Chooses files on the upload page. `files` has their contents by name. */
export async function chooseFiles(
  page: Page,
  files: Record<string, Buffer | string>,
): Promise<void> {
  const chosen = Object.entries(files).map(([name, content]) => ({
    name,
    mimeType: 'application/octet-stream',
    buffer: Buffer.from(content),
  }))
  await page.locator('input[type=file]').setInputFiles(chosen)
}

export async function signIn(page: Page, name: string, password = 'a password'): Promise<void> {
  await fill(page, { 'User name': name, Password: password })
  await press(page, 'Sign in')
}
