// Pairs a user with a mirror through both apps, and checks that the app can be installed.
import { mkdtempSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { complaints, inspect, job, launch, open } from './tests/peers/common.mjs'

const browser = await launch()
const mirror = await open(browser, job.mirror)
await mirror.getByRole('button', { name: 'Create pairing code' }).click()
const code = await mirror.locator('code.link').textContent()
await inspect(mirror, 'mirror-code')

const user = await open(browser, job.user)
const go = (path) => user.goto(new URL(path, job.user).href)
await go('/settings/mirror')
await user.fill('[name=code]', code)
await user.getByRole('button', { name: 'Add a mirror' }).click()
await user.getByText('safe to turn off').waitFor()
await inspect(user, 'mirror-settings')
await go('/')
await inspect(user, 'mirror-timeline')

await mirror.goto(job.mirror)
await mirror.locator('summary').first().click()
await inspect(mirror, 'mirror-users')
await mirror.getByRole('button', { name: 'Remove' }).click()
await mirror.getByText('0 / 250').waitFor()
await user.fill('#text', 'Still there?')
await user.click('#composer .send .button')
await user.getByText('no longer hosts').waitFor()
await browser.close()

// Chromium installs nothing from a private window.
const { chromium } = createRequire(join(job.modules, 'x.js'))('playwright-core')
const profile = await chromium.launchPersistentContext(mkdtempSync(join(job.folder, 'profile')), { executablePath: '/usr/bin/chromium' })
const page = await profile.newPage()
await page.goto(job.user)
const { installabilityErrors } = await (await profile.newCDPSession(page)).send('Page.getInstallabilityErrors')
complaints.push(...installabilityErrors)
await profile.close()
console.log(JSON.stringify({ complaints }))
