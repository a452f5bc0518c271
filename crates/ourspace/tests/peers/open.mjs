// Two people with open pages: what one of them posts, changes and takes back stands in the other's page without a
// reload, and what is being written is lost by nothing. Prints {complaints}. The argument is the job as JSON:
// {modules, author, reader, link, pictures}.
import { createRequire } from 'node:module'
import { join } from 'node:path'

const job = JSON.parse(process.argv.at(-1))
const { chromium } = createRequire(join(job.modules, 'x.js'))('playwright-core')
const complaints = []
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell', args: ['--disable-gpu'] })
const open = async (app) => {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => complaints.push(error.message))
  await page.goto(app)
  return { page, go: (path) => page.goto(new URL(path, app).href) }
}
const ada = await open(job.author)
const bea = await open(job.reader)
const publish = (page) => page.click('#composer .send .button')
await bea.go('/people')
await bea.page.fill('#whom', job.link)
await bea.page.keyboard.press('Enter')
await bea.page.waitForSelector('.profile')
await bea.go('/')
await bea.page.fill('#text', 'half a thought')

// Several pictures that are chosen at once, one of them after the page was loaded anew.
await ada.page.setInputFiles('[data-choose]', job.pictures.slice(0, 2))
await ada.page.fill('#text', 'Three views #lake')
await ada.page.locator('[name=alt]').nth(1).fill('The second')
await ada.page.waitForTimeout(500)
await ada.page.reload()
await ada.page.setInputFiles('[data-choose]', job.pictures.slice(2))
for (const at of [0, 1, 2]) {
  const alt = ada.page.locator('[name=alt]').nth(at)
  await alt.waitFor()
  if (at === 1 && (await alt.inputValue()) !== 'The second') complaints.push('a description is gone')
  await alt.fill(`View ${at}`)
}
await publish(ada.page)
await ada.page.locator('.pictures.n3 img').nth(2).waitFor()
const post = bea.page.locator('.post', { hasText: 'Three views' })
await post.locator('.pictures img[alt="View 2"]').waitFor()
await post.locator('a[href="/search?q=%23lake"]').waitFor()
// As large as the window, one after the other.
const zoomed = bea.page.locator('dialog.zoom img')
await post.locator('.pictures a').first().click()
await zoomed.waitFor()
await bea.page.keyboard.press('ArrowRight')
if ((await zoomed.getAttribute('alt')) !== 'View 1') complaints.push('no arrow leads to the next picture')
await bea.page.keyboard.press('Escape')
await zoomed.waitFor({ state: 'detached' })
const there = bea.page.url()
await post.locator('.pictures a').first().click()
await zoomed.waitFor()
await bea.page.goBack()
await zoomed.waitFor({ state: 'detached' })
if (bea.page.url() !== there) complaints.push('the way back from a picture leaves the page')

// An answer stands in the open thread; taken back, it is there to be written again, with its picture.
await bea.page.fill('#text', '')
await post.locator('.when').first().click()
await bea.page.waitForSelector('[data-thread=replies]', { state: 'attached' })
await bea.page.fill('#text', 'half an answer')
await ada.page.locator('.post .when').first().click()
await ada.page.waitForSelector('[data-thread=replies]', { state: 'attached' })
await ada.page.fill('#text', 'And one more')
await ada.page.setInputFiles('[data-choose]', job.pictures[0])
await ada.page.fill('[name=alt]', 'One more')
await publish(ada.page)
const answer = bea.page.locator('.thread .post', { hasText: 'And one more' })
await answer.waitFor()
await ada.page.click('[data-undo] button')
await ada.page.locator('[name=alt]').waitFor()
if ((await ada.page.inputValue('#text')) !== 'And one more') complaints.push('the answer is gone')
if ((await ada.page.inputValue('[name=alt]')) !== 'One more') complaints.push('its picture is gone')
await answer.waitFor({ state: 'detached' })
if ((await bea.page.inputValue('#text')) !== 'half an answer') complaints.push('the draft is gone')

// Somebody is named by their name, and found by it.
await bea.page.fill('#text', '')
await bea.page.locator('#text').pressSequentially('Well seen, @Ad')
await bea.page.click('[data-names] button')
await publish(bea.page)
await ada.page.fill('#text', '')
const named = ada.page.locator('.thread .post', { hasText: 'Well seen' })
await named.locator('a', { hasText: '@Ada Lindqvist' }).waitFor()

// An own node that is away is said, and what is written waits for it.
await bea.page.context().setOffline(true)
await bea.page.fill('#text', 'Still here?')
await publish(bea.page)
await bea.page.locator('#said', { hasText: 'is not running' }).waitFor()
await bea.page.context().setOffline(false)
await publish(bea.page)
await bea.page.locator('.thread').getByText('Still here?').waitFor()

// What is changed and deleted is so in the other's page.
await bea.go('/')
await ada.go('/')
await ada.page.locator('.post .menu summary').first().click()
await ada.page.locator('.post .menu a', { hasText: 'Edit' }).first().click()
await ada.page.fill('textarea[name=text]', 'Three fine views')
await ada.page.locator('main form .button').first().click()
for (const { page } of [ada, bea]) await page.locator('.post > .text', { hasText: 'Three fine views' }).waitFor()
await ada.go('/')
ada.page.on('dialog', (dialog) => dialog.accept())
const own = ada.page.locator('.post', { has: ada.page.locator('.text', { hasText: 'Three fine views' }) })
await own.locator('.menu summary').click()
await own.locator('.menu .danger').click()
await bea.page.locator('.pictures').waitFor({ state: 'detached' })

// Files that are dropped and pasted.
await ada.page.evaluate(async () => {
  for (const kind of ['drop', 'paste']) {
    const canvas = Object.assign(document.createElement('canvas'), { width: 40, height: 30 })
    canvas.getContext('2d').fillText(kind, 2, 20)
    const picture = await new Promise((done) => canvas.toBlob(done))
    const files = new DataTransfer()
    files.items.add(new File([picture], `${kind}.png`, { type: 'image/png' }))
    const event = kind === 'drop' ? new DragEvent(kind, { dataTransfer: files, bubbles: true, cancelable: true })
      : new ClipboardEvent(kind, { clipboardData: files, bubbles: true, cancelable: true })
    document.querySelector('#text').dispatchEvent(event)
  }
})
for (const [at, name] of ['drop', 'paste'].entries()) {
  await ada.page.locator('#composer legend', { hasText: `${name}.png` }).waitFor()
  await ada.page.locator('#composer [name=alt]').nth(at).fill(name)
}
await ada.page.fill('#text', 'Dropped and pasted')
await publish(ada.page)
await ada.page.locator('.pictures.n2 img[alt=paste]').waitFor()
await browser.close()
console.log(JSON.stringify({ complaints }))
