// A newcomer finds somebody whose node is off, by a link, on the node of a follower: sees the picture, and
// answers. Prints {complaints}. The argument is the job as JSON: {modules, app, link}.
import { createRequire } from 'node:module'
import { join } from 'node:path'

const job = JSON.parse(process.argv.at(-1))
const { chromium } = createRequire(join(job.modules, 'x.js'))('playwright-core')
const complaints = []
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu'] })
const page = await browser.newPage()
page.setDefaultTimeout(60_000)
page.on('pageerror', (error) => complaints.push(error.message))
await page.goto(job.app)
await page.goto(new URL('/people', job.app).href)
await page.fill('#whom', job.link)
await page.keyboard.press('Enter')
await page.waitForSelector('.profile')
await page.goto(new URL('/', job.app).href)
const post = page.locator('.post', { hasText: 'Gone fishing' })
await post.waitFor()
// The picture comes a moment after the text, and the open page is told.
await post.locator('.pictures a img').waitFor()
await post.locator('.when').first().click()
await page.waitForSelector('.thread', { state: 'attached' })
await page.fill('#text', 'Bring one for me')
await page.click('#composer .send .button')
await page.locator('.thread').getByText('Bring one for me').waitFor()
// What came, and by which way.
await page.goto(new URL('/network', job.app).href)
const ways = await page.textContent('#kept')
if (!/[1-9]\d*.kB from peers/.test(ways)) complaints.push(ways)
await browser.close()
console.log(JSON.stringify({ complaints }))
