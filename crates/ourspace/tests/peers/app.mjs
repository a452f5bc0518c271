// A newcomer's first minutes in a real browser: an account, a picture, a neighbour, an answer. Then every
// page in every look. Prints what is wrong as {complaints, pages}. The argument is the job as JSON:
// {modules, app, link, picture, shots}.
import { createRequire } from 'node:module'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { complaints, inspect, phraseAnswers } from './tests/peers/common.mjs'

const job = JSON.parse(process.argv.at(-1))
const require = createRequire(join(job.modules, 'x.js'))
const { chromium } = require('playwright-core')
const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')
const FLAGS = ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
  '--disable-component-update', '--disable-sync']
let pages = 0

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: FLAGS })
const context = await browser.newContext({ viewport: { width: 1280, height: 900 } })
const page = await context.newPage()
page.setDefaultTimeout(30_000)
const listen = (page, where) => {
  page.on('pageerror', (error) => complaints.push(`${where()}: ${error.message}`))
  page.on('console', (line) => line.type() === 'error' && complaints.push(`${where()}: ${line.text()} ${line.location().url}`))
}
listen(page, () => page.url())
const at = (path) => new URL(path, job.app).href
const shot = async (page, name) => {
  if (!job.shots) return
  mkdirSync(job.shots, { recursive: true })
  await page.screenshot({ path: join(job.shots, `${name}.png`) })
}

const LOOKS = [
  { name: 'desktop', viewport: { width: 1280, height: 900 } },
  { name: 'dark', viewport: { width: 1280, height: 900 }, colorScheme: 'dark' },
  { name: 'phone', viewport: { width: 360, height: 740 } },
  { name: 'phone-dark-ar', viewport: { width: 360, height: 740 }, colorScheme: 'dark', locale: 'ar' },
  { name: 'de', viewport: { width: 1280, height: 900 }, locale: 'de' }
]
// Goes through pages in every look, as somebody who was let in.
const inAllLooks = async (all) => {
  const storageState = await context.storageState()
  for (const { name, ...look } of LOOKS) {
    // The rules for scripts are the app's own business; here axe has to get in.
    const context = await browser.newContext({ ...look, storageState, bypassCSP: true, reducedMotion: 'reduce' })
    const page = await context.newPage()
    for (const [what, path] of Object.entries(all)) {
      await page.goto(at(path))
      await page.evaluate(AXE)
      const { violations } = await page.evaluate(() => axe.run())
      for (const one of violations) complaints.push(`${name} ${what}: ${one.id}: ${one.nodes[0].html.slice(0, 200)}`)
      const wide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)
      if (wide) complaints.push(`${name} ${what}: wider than the window`)
      await shot(page, `${what}-${name}`)
      pages += 1
    }
    await context.close()
  }
}

// The first pages.
await page.goto(job.app)
await inAllLooks({ welcome: '/new', connect: '/wallet', return: '/return', join: '/join' })
await page.fill('[name=name]', 'Ada Lindqvist')
await page.fill('[name=password]', 'password')
await page.getByText('Too easy to guess').waitFor()
await page.fill('[name=password]', 'insecure test password')
await page.fill('[name=again]', 'insecure test password')
await page.keyboard.press('Enter')
await page.click('a[href="/phrases"]')
await page.fill('[name=password]', 'insecure test password')
await page.keyboard.press('Enter')
await page.waitForSelector('.words li')
await inspect(page, 'words')
const answers = await phraseAnswers(page, () => page.click('form .button'))
for (const [field, word] of answers) await page.fill(field, ` ${word.toUpperCase()}`)
await page.fill(answers[3][0], 'misspelt')
await page.click('form .button')
await page.locator('[aria-invalid=true]').fill(answers[3][1])
complaints.push(...complaints.splice(0).filter((one) => !one.endsWith('/phrases/check')))
await inspect(page, 'check')
await page.click('form .button')
await page.waitForSelector('#composer')

// Nobody is known yet: example neighbours move in, and go again.
await page.click('form[action="/look"] button', { timeout: 90_000 })
await page.waitForSelector('.post', { timeout: 90_000 })
// Their pictures come into the open page a moment after the texts.
const seen = page.locator('.post .pictures a img').first()
await seen.waitFor({ timeout: 90_000 })
await seen.evaluate((one) => one.scrollIntoView({ block: 'center' }))
await seen.evaluate((one) => one.decode())
await shot(page, 'neighbours')
const before = complaints.length
await page.click('[name=leave]')
await page.waitForSelector('form[action="/look"] [data-busy]')
// The page that was left may have asked for a picture of those who had gone by then.
complaints.push(...complaints.splice(before).filter((one) => !one.includes('/media/')))
if (await page.locator('.post').count()) complaints.push('neighbours are still there')

// A post with a picture.
await page.fill('#text', 'The rain has stopped. #rain')
await page.setInputFiles('input[type=file] >> nth=0', job.picture)
await page.fill('[name=alt] >> nth=0', 'The lake in the morning')
await page.click('#composer .send .button')
await page.waitForSelector('.pictures img[alt="The lake in the morning"]')
await page.locator('#composer .send .button:enabled').waitFor()
await page.waitForFunction(() => [...document.querySelectorAll('.pictures img')].every(one => one.complete))
await page.evaluate(() => scrollTo(0, 240))
await shot(page, 'posted')

// A neighbour, by the link that she has given away.
await page.goto(at('/people'))
await page.fill('#whom', job.link)
await page.keyboard.press('Enter')
await page.waitForSelector('.profile')
await page.goto(at('/'))
// Her posts come into the open page by themselves, and what is being written stays.
await page.fill('#text', 'half a thought')
await page.getByText('Bread from the oven').waitFor()
if (await page.inputValue('#text') !== 'half a thought') complaints.push('the draft is gone')
await page.reload()
if (await page.inputValue('#text') !== 'half a thought') complaints.push('the draft is not kept')
await page.fill('#text', '')

// Liking and answering.
const post = page.locator('.post', { hasText: 'Bread from the oven' })
await post.locator('form[action="/do/like"] button').click()
await post.locator('[aria-pressed=true]').waitFor()
await post.locator('.when').first().click()
await page.waitForSelector('.thread', { state: 'attached' })
await page.fill('#text', 'Is there any left?')
await page.click('#composer .send .button')
await page.locator('.thread').getByText('Is there any left?').waitFor()
const thread = page.url()

// By keys alone: from the first link to a post.
await page.goto(at('/'))
await page.keyboard.press('Tab')
if (!(await page.evaluate(() => document.activeElement.classList.contains('skip')))) complaints.push('no way past the menu')
await page.keyboard.press('j')
if (!(await page.evaluate(() => document.activeElement.classList.contains('post')))) complaints.push('j leads to no post')

const own = await page.getAttribute('.rail .me', 'href')
await inAllLooks({ timeline: '/', thread, people: '/people', invite: '/invite', profile: own, follows: `${own}?tab=follows`,
  alerts: '/alerts', bookmarks: '/bookmarks', 'catch-up': '/catch-up', search: '/search?q=rain', network: '/network',
  settings: '/settings', devices: '/devices', moving: '/moving', api: '/api/v1', write: '/write',
  phone: '/settings/phone', friends: '/friends', messages: '/messages', pay: '/pay',
  ...Object.fromEntries(['preferences', 'account', 'advanced'].map((tab) => [tab, `/settings?tab=${tab}`])) })

// Without a script: reading, posting with a picture, liking.
const plain = await browser.newContext({ storageState: await context.storageState(), javaScriptEnabled: false })
const bare = await plain.newPage()
bare.setDefaultTimeout(30_000)
await bare.goto(at('/'))
await bare.fill('#text', 'Written without a script')
await bare.click('#composer .options summary >> nth=0')
await bare.setInputFiles('input[type=file] >> nth=0', job.picture)
await bare.fill('[name=alt] >> nth=0', 'The lake again')
await bare.click('#composer .send .button:not(.add)')
await bare.locator('.post', { hasText: 'Written without a script' }).locator('img[alt="The lake again"]').waitFor()
await bare.locator('.post', { hasText: 'Written without a script' }).locator('form[action="/do/like"] button').click()
await bare.locator('[aria-pressed=true]').first().waitFor()
await browser.close()
console.log(JSON.stringify({ complaints, pages }))
