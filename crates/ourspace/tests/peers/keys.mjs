// From the first page to an answer by keys alone, and a film that plays. Prints {complaints, seconds}: the time from the
// first page to posts in the timeline. The argument is the job as JSON: {modules, app, reader, link, scratch}.
import { createRequire } from 'node:module'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

const job = JSON.parse(process.argv.at(-1))
const require = createRequire(join(job.modules, 'x.js'))
const { chromium } = require('playwright-core')
const complaints = []
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu'] })
const open = async (app) => {
  const page = await browser.newPage()
  page.setDefaultTimeout(30_000)
  page.on('pageerror', (error) => complaints.push(`${page.url()}: ${error.message}`))
  await page.goto(app)
  return page
}
const page = await open(job.app)
// Goes on with Tab until something has the focus.
const to = async (what) => {
  for (let steps = 0; steps < 400; steps += 1) {
    if (await page.evaluate((what) => document.activeElement?.matches(what), what)) return
    await page.keyboard.press('Tab')
  }
  throw new Error(`no key leads to ${what} on ${page.url()}`)
}
const press = async (what, key = 'Enter') => {
  await to(what)
  await page.keyboard.press(key)
}
const type = async (what, text) => {
  await to(what)
  await page.keyboard.type(text)
}

const begun = Date.now()
await type('[name=name]', 'Ada')
await type('[name=password]', 'insecure test password')
await type('[name=again]', 'insecure test password')
await page.keyboard.press('Enter')
await page.waitForSelector('#composer')
await press('form[action="/look"] button')
await page.waitForSelector('.post', { timeout: 90_000 })
const seconds = (Date.now() - begun) / 1000

await type('#text', 'Written by keys')
await press('#composer .send .button:not(.add)')
await page.locator('.post', { hasText: 'Written by keys' }).first().waitFor()
// The first post of the timeline: liked, and answered.
await page.goto(new URL('/', job.app).href)
await page.keyboard.press('j')
await press('.post form[action="/do/like"] button')
await page.locator('.post [aria-pressed=true]').first().waitFor()
await press('.post footer > a')
await page.waitForSelector('.post textarea:focus')
await page.keyboard.type('An answer by keys')
await press('.post .send .button')
await page.locator('.post', { hasText: 'An answer by keys' }).first().waitFor()
await press('[href="/people"]')
await page.waitForURL(/people$/)
await type('#whom', job.link)
await page.keyboard.press('Enter')
await page.waitForSelector('.profile')
// A menu opens and closes, and one is where one was.
await page.goto(new URL('/', job.app).href)
await press('.post .menu summary')
await page.locator('.menu[open]').waitFor()
await page.keyboard.press('Escape')
if (await page.locator('.menu[open]').count()) complaints.push('the menu stays open')
if (!(await page.evaluate(() => document.activeElement.matches('summary')))) complaints.push('the menu has lost the focus')

// A film, made here: it goes to a follower, plays there, and one can go to any part of it.
const film = await page.evaluate(async () => {
  const canvas = Object.assign(document.createElement('canvas'), { width: 320, height: 240 })
  const paint = canvas.getContext('2d')
  const recorder = new MediaRecorder(canvas.captureStream(25), { mimeType: 'video/webm' })
  const parts = []
  recorder.ondataavailable = ({ data }) => parts.push(data)
  recorder.start()
  for (let at = 0; at < 100; at += 1) {
    paint.fillStyle = `hsl(${at * 4} 80% 50%)`
    paint.fillRect(0, 0, 320, 240)
    await new Promise((done) => setTimeout(done, 40))
  }
  recorder.stop()
  await new Promise((done) => (recorder.onstop = done))
  return [...new Uint8Array(await new Blob(parts).arrayBuffer())]
})
const file = join(job.scratch, 'film.webm')
writeFileSync(file, Buffer.from(film))
await page.fill('#text', 'A film')
await page.setInputFiles('input[type=file] >> nth=0', file)
await page.fill('[name=alt] >> nth=0', 'Colours')
await page.click('#composer .send .button:not(.add)')
await page.locator('.post', { hasText: 'A film' }).waitFor()
const reader = await open(job.reader)
await page.goto(new URL('/invite', job.app).href)
const own = await page.textContent('code.link')
await reader.goto(new URL('/people', job.reader).href)
await reader.fill('#whom', own)
await reader.keyboard.press('Enter')
await reader.waitForSelector('.profile')
await reader.goto(new URL('/', job.reader).href)
const video = reader.locator('.post video')
await video.waitFor({ timeout: 60_000 })
const played = await video.evaluate(async (video) => {
  video.muted = true
  await video.play()
  const reaches = (time) => new Promise((done) => {
    const look = () => (video.currentTime >= time ? done(true) : video.ended ? done(false) : setTimeout(look, 50))
    look()
  })
  if (!(await reaches(0.5))) return 'it does not play'
  video.pause()
  video.currentTime = 2.5
  await new Promise((done) => video.addEventListener('seeked', done, { once: true }))
  return Math.abs(video.currentTime - 2.5) < 0.1 ? '' : `it goes to ${video.currentTime}`
})
if (played) complaints.push(played)
const speed = reader.locator('.post figure .copy').first()
await speed.click()
if ((await video.evaluate((video) => video.playbackRate)) !== 1.25) complaints.push('it plays no faster')
// A like leaves the film where it is, and does not keep news away.
await reader.locator('.post:has(video) form[action="/do/like"] button').click()
await reader.locator('.post:has(video) [aria-pressed=true]:focus').waitFor()
if ((await video.evaluate((video) => video.currentTime)) < 2) complaints.push('a like has wound the film back')
await page.goto(new URL('/', job.app).href)
page.once('dialog', (dialog) => dialog.accept())
const posted = page.locator('.post', { hasText: 'A film' })
await posted.locator('.menu summary').click()
await posted.locator('form[action="/do/delete"] button').click()
await video.waitFor({ state: 'detached' })
await browser.close()
console.log(JSON.stringify({ complaints, seconds }))
