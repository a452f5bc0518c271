// Ada finds her contacts, previews an account and follows a starter pack in Chromium.
// Prints {complaints} from axe.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'

const job = JSON.parse(process.argv.at(-1))
const require = createRequire(join(job.modules, 'x.js'))
const { chromium } = require('playwright-core')
const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu'] })
const complaints = []
const page = await (await browser.newContext({ reducedMotion: 'reduce' })).newPage()
page.setDefaultTimeout(60_000)
page.on('pageerror', (error) => complaints.push(error.message))

const go = (path) => page.goto(new URL(path, job.app).href)
const shows = (text) => page.getByText(text).first().waitFor()
const press = (name) => page.getByRole('button', { name, exact: true }).first().click()
const loaded = (selector) => page.waitForFunction((one) => document.querySelector(one)?.naturalWidth > 0, selector)

async function inspect(name) {
  await page.evaluate(AXE)
  for (const [width, colorScheme] of [[360, 'dark'], [1280, 'light']]) {
    await page.setViewportSize({ width, height: 900 })
    await page.emulateMedia({ colorScheme })
    const { violations } = await page.evaluate(() => window.axe.run())
    for (const one of violations) complaints.push(`${name}: ${one.id}: ${one.nodes[0].html.slice(0, 200)}`)
    if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)) complaints.push(`${name}: wider than ${width}`)
    if (job.shots) await page.screenshot({ path: join(job.shots, `contacts-${name}-${width}.png`), fullPage: true })
  }
}

async function lookUp(text) {
  await go('/people')
  await page.fill('#whom', text)
  await press('Look up')
}

try {
  await page.goto(job.app)
  await go('/settings')
  await page.getByRole('link', { name: 'Choose who can find you' }).click()
  await shows('US$300')
  await page.fill('[name=identifier]', job.own)
  await press('Save')
  await shows('Findable by mutual contacts')
  await inspect('settings')

  await go('/contacts')
  await page.fill('[name=region]', 'us')
  const dataTransfer = await page.evaluateHandle(() => {
    const dropped = new DataTransfer()
    dropped.items.add(new File(['Name;Phone\r\n<b>Bea</b>;(202) 555-0143\r\nBroken;12\r\n'], 'contacts.csv'))
    return dropped
  })
  await page.dispatchEvent('h1', 'drop', { dataTransfer })
  await shows('Contacts imported: 1')
  await shows('Line ')
  await press('Find my contacts')
  await shows('has you in their address book')
  await go('/contacts')
  await shows('<b>Bea</b>')
  await shows('Bea Brown')
  await loaded('.matches img[src^="/previews/"]')
  await inspect('matches')

  await page.getByRole('link', { name: /Bea Brown/ }).click()
  await shows('A photo by Bea Brown')
  await loaded('[data-part=preview] .pictures img')
  await inspect('preview')
  await go('/contacts')
  await press('Follow')
  await shows('Following')

  await lookUp(job.cy)
  await shows('Cy Young')
  assert(!page.url().includes('example'))
  await lookUp('nobody@example.org')
  await shows('Is this a Mastodon handle?')
  await inspect('no-match')

  await go('/people')
  await shows('Followed by')
  await page.reload()
  await shows('Dee Dale')
  await inspect('people')

  await lookUp(job.pack)
  await shows('Green thumbs')
  await inspect('pack')
  await page.getByRole('button', { name: /Follow all/ }).click()
  await page.getByRole('button', { name: 'Unfollow' }).waitFor()

  await go('/contacts')
  await press('Delete address book')
  await page.waitForFunction(() => !document.querySelector('#remove'))
  await go('/settings/contacts')
  await press('Withdraw')
  await page.getByText('Findable by mutual contacts').waitFor({ state: 'detached' })
  console.log(JSON.stringify({ complaints }))
} finally {
  await browser.close()
}
