/** Steps that the journeys of administrators share. */
import type { Locator, Page } from 'playwright-core'

export function press(within: Page | Locator, name: string): Promise<void> {
  return within.getByRole('button', { name, exact: true }).click()
}

export function follow(page: Page, name: string): Promise<void> {
  return page.getByRole('link', { name, exact: true }).first().click()
}

/** Fills text fields and chooses options, by their labels. */
export async function fill(within: Page | Locator, fields: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(fields)) {
    const field = within.getByLabel(label, { exact: true })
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
