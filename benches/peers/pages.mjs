// A browser on a home of a million posts. Prints figures by their names. The argument is the job as JSON:
// {modules, lighthouse, app, thread, posts, onlyRequests}.
import { Agent, get } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const job = JSON.parse(process.argv.at(-1))
const { chromium } = createRequire(join(job.modules, 'x.js'))('playwright-core')
const figures = {}
const browser = await chromium.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--disable-gpu', '--enable-precise-memory-info', '--js-flags=--expose-gc']
})
const page = await (await browser.newContext({ viewport: { width: 1280, height: 900 } })).newPage()
page.setDefaultTimeout(60_000)
await page.goto(job.app)
await page.waitForURL(/\.localhost:\d+\/$/)
const home = page.url()
const at = (path) => new URL(path, home).href

// As a browser asks: over one connection that stays.
const cookie = (await page.context().cookies()).map((one) => `${one.name}=${one.value}`).join('; ')
const agent = new Agent({ keepAlive: true, maxSockets: 1 })
const ask = (path) => new Promise((done, failed) => {
  const begin = performance.now()
  get(at(path), { agent, headers: { cookie } }, (answer) => {
    let body = ''
    answer.setEncoding('utf8').on('data', (piece) => { body += piece }).on('end', () => {
      if (answer.statusCode !== 200) return failed(new Error(`${path}: ${answer.statusCode}`))
      done({ took: performance.now() - begin, body })
    })
  }).on('error', failed)
})
const middle = (list) => list.sort((a, b) => a - b)[Math.floor(list.length / 2)]
const nearWorst = (list) => list.sort((a, b) => a - b)[Math.floor(list.length * 0.95)]
const older = (await ask('/')).body.match(/data-next href="([^"]+)"/)[1].replaceAll('&amp;', '&')
// Let the node and the browser finish starting.
await page.waitForTimeout(10_000)
const words = ['snail', 'computer', 'love', 'the+moon', '%23rain']
for (const [what, paths] of [
  ['timeline', ['/']],
  ['older posts', [older]],
  ['profile', [`/at/${job.thread.split('/')[0]}`]],
  ['thread', [`/at/${job.thread}`]],
  ['search', words.map((word) => `/search?q=${word}`)]
]) {
  const took = []
  for (let n = 0; n < 200; n++) took.push((await ask(paths[n % paths.length])).took)
  figures[`${what}, 95 %`] = nearWorst(took)
}
if (job.onlyRequests) {
  await browser.close()
  console.log(JSON.stringify(figures))
  process.exit()
}

const paints = []
for (let n = 0; n < 9; n++) {
  await page.goto(at('/'))
  paints.push(await page.evaluate(() => new Promise((done) => {
    new PerformanceObserver((list) => done(list.getEntriesByName('first-contentful-paint')[0].startTime)).observe({ type: 'paint', buffered: true })
  })))
}
figures['first paint'] = middle(paints)
const fresh = await browser.newContext({ storageState: await page.context().storageState() })
const first = await fresh.newPage()
await first.goto(at('/'))
const sizes = await first.evaluate(() => {
  const size = (end) => performance.getEntriesByType('resource').filter((one) => one.name.endsWith(end)).reduce((sum, one) => sum + one.encodedBodySize, 0)
  return [size('.js') / 1000, size('.css') / 1000]
})
;[figures['scripts, packed'], figures['styles, packed']] = sizes
await fresh.close()

// Down, as somebody who does not stop.
const reached = async () => page.evaluate(() => {
  const kept = [...document.querySelectorAll('.part')].length * 20
  scrollTo(0, document.documentElement.scrollHeight)
  return kept
})
while ((await reached()) < job.posts) await page.waitForTimeout(5)
figures['elements after 10,000 posts'] = await page.evaluate(() => document.querySelectorAll('*').length)
figures['heap after 10,000 posts'] = await page.evaluate(() => { gc(); return performance.memory.usedJSHeapSize / 1e6 })
const frames = await page.evaluate(() => new Promise((done) => {
  const [frames, begin] = [[], scrollY]
  let last
  const step = (now) => {
    if (last) frames.push(now - last)
    last = now
    scrollTo(0, begin - frames.length * 120)
    frames.length < 300 ? requestAnimationFrame(step) : done(frames)
  }
  requestAnimationFrame(step)
}))
figures['frame while scrolling, 95 %'] = nearWorst(frames)

// Times are taken in the pages: what drives the browser takes longer than they do.
const stands = (page, text) => page.evaluate((text) => {
  window.stood = new Promise((done) => {
    const look = () => [...document.querySelectorAll('.post')].some((post) => post.textContent.includes(text)) && done(Date.now())
    new MutationObserver(look).observe(document, { subtree: true, childList: true })
  })
}, text)
// From the choice of a photo, or the press of the button, to the post on the page.
const publish = async (text, where, photo) => {
  await page.goto(at('/'))
  await page.fill('#text', text)
  await stands(where, text)
  await page.evaluate((what) => addEventListener(what, () => { window.begun = Date.now() }, { capture: true, once: true }), photo ? 'change' : 'click')
  if (photo) {
    await page.setInputFiles('[data-choose]', { name: 'photo.jpg', mimeType: 'image/jpeg', buffer: photo })
    await page.fill('[name=alt]', 'noise')
    await page.waitForFunction(() => document.querySelector('[name=upload]')?.value)
  }
  await page.click('#composer .send .button')
  return (await where.evaluate(() => window.stood)) - await page.evaluate(() => window.begun)
}
const times = []
for (let n = 0; n < 9; n++) times.push(await publish(`Post number ${n}`, page))
figures['a post until it stands in the own timeline'] = middle(times)

// In a page that is open elsewhere, from the press of the button here.
const open = await page.context().newPage()
await open.goto(at('/'))
const news = []
for (let n = 0; n < 9; n++) news.push(await publish(`News number ${n}`, open))
figures['a post until it stands in another open page'] = middle(news)
await open.close()

const photo = await page.evaluate(async () => {
  const canvas = new OffscreenCanvas(4000, 3000)
  const context = canvas.getContext('2d')
  for (let n = 0; n < 4000; n++) {
    context.fillStyle = `hsl(${n * 7 % 360} 60% ${20 + n % 60}%)`
    context.fillRect(n * 37 % 4000, n * 61 % 3000, 300, 200)
  }
  const blob = await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.92 })
  return [...new Uint8Array(await blob.arrayBuffer())]
})
figures['the same with a photo of 12 megapixels'] = await publish('A large photo', page, Buffer.from(photo))
await browser.close()

// As on a phone with a slow line: the middle of three runs for each page, and of the pages the worst.
const own = (name) => import(pathToFileURL(createRequire(join(job.lighthouse, 'x.js')).resolve(name)))
const { default: lighthouse } = await own('lighthouse')
const { default: puppeteer } = await own('puppeteer-core')
const phone = await puppeteer.launch({
  executablePath: '/usr/bin/chromium',
  args: ['--disable-gpu', ...(process.getuid() === 0 ? ['--no-sandbox'] : [])]
})
const judged = await phone.newPage()
await judged.goto(job.app)
await judged.waitForURL(home)
const onlyCategories = ['performance', 'accessibility', 'best-practices']
for (const path of ['/', `/at/${job.thread.split('/')[0]}`, `/at/${job.thread}`, '/people']) {
  const runs = []
  for (let n = 0; n < 3; n++) {
    const { lhr } = await lighthouse(at(path), { onlyCategories }, undefined, judged)
    const failed = Object.values(lhr.audits).find((audit) => audit.errorMessage)
    if (onlyCategories.some((what) => lhr.categories[what].score === null)) throw new Error(`${path}: ${failed?.errorMessage}`)
    runs.push(lhr.categories)
  }
  for (const what of onlyCategories) {
    const name = `Lighthouse, ${what}`
    figures[name] = Math.min(figures[name] ?? 100, middle(runs.map((run) => run[what].score * 100)))
  }
}
await phone.close()
console.log(JSON.stringify(figures))
