import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../../../console/chromium.ts'
import { startCompany } from '../../../node/access/fixture.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { publish, read } from './fixture.ts'

test('real Javadoc works in a browser without credentials, and reaches no session', async () => {
  const cwd = temporaryDirectory()
  const source =
    'package com.acme; /** Holds goods. */ public class Cart { public void empty() {} }'
  writeFileSync(join(cwd, 'Cart.java'), source)
  execFileSync('javadoc', ['-quiet', '-Xdoclint:none', '-d', 'docs', 'Cart.java'], { cwd })
  execFileSync('jar', ['cf', 'docs.jar', '-C', 'docs', '.'], { cwd })
  const { admin, server } = await startCompany()
  onTestFinished(() => server.stop())
  const files = { '-javadoc.jar': readFileSync(join(cwd, 'docs.jar')) }
  await publish(admin, 'com.acme:cart:1', { files })
  const { javadocPath } = await read(admin, 'artifacts/com.acme:cart/versions/1')

  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  const refused = []
  page.on('response', (response) => response.status() === 401 && refused.push(response.url()))
  await page.goto(`${server.url}/${javadocPath}`)
  await page.waitForURL(/package-summary/)
  await page.locator('#search-input').pressSequentially('empty')
  await page.locator('.ui-autocomplete').getByText('Cart').first().click()
  await page.getByText('Holds goods.').waitFor()
  expect(refused).toEqual([])
  expect(await page.evaluate('origin')).toBe('null')
  await expect(page.evaluate('document.cookie')).rejects.toThrow(/sandboxed/)
})
