about-app = شبكة اجتماعية بلا خوادم، على جهازك أنت.
skip = انتقل إلى الصفحة
menu = القائمة
timeline = الخط الزمني
alerts = الإشعارات
people = الأشخاص
search = بحث
network = الشبكة
settings = الإعدادات
write = اكتب
posts = المنشورات
replies = الردود
media = الوسائط
follows = يتابع
older = منشورات أقدم
details = التفاصيل
more = المزيد
copy = نسخ
save = حفظ
go-on = التالي
try-again = حاول مرة أخرى
language = اللغة

timeline-empty = لا شيء هنا بعد
timeline-empty-text = يظهر هنا ما تكتبه وما يكتبه من تتابعهم.
timeline-alone = أنت لا تتابع أحدًا بعد.
people-find = ابحث عن أشخاص

following = أتابعهم
catch-up = ما فاتك
catch-up-empty = لا جديد منذ كنت هنا.
read-before = ما يلي رأيته من قبل
read-on = تابع من حيث كنت
list-on = القوائم
list-new = قائمة جديدة
list-long = اسم القائمة { $n } حرفاً على الأكثر.
list-full = في القائمة { $n } شخص على الأكثر، والقوائم 32 على الأكثر.
write-text = ماذا تريد أن تقول؟
write-answer = بماذا ترد؟
write-file = الملف { $n }
write-choose = صورة أو صوت أو فيديو
write-alt = ما هو، لمن لا يستطيع رؤيته أو سماعه؟
write-alt-ask = صف ما يظهر فيه ببضع كلمات، أو انشر مرة أخرى بدون وصف.
write-leave = إزالة
write-more = المزيد
write-warning = تحذير من المحتوى
write-add = صورة، صوت، فيديو
write-progress = جارٍ الإرسال
publish = نشر

reply = رد
quote = اقتباس
thread = المحادثة
thread-of = محادثة لـ { $x }
thread-root-absent = المنشور الأول في هذه المحادثة ليس هنا.
more-answers = المزيد من الردود
thread-whole = كل الردود
thread-far = { $n ->
    [one] رد من شخص لا يعرفه أحد هنا
   *[other] { $n } من الردود من أشخاص لا يعرفهم أحد هنا
}
original = الأصل
delete = حذف
delete-sure = أتريد حذف هذا المنشور؟ سيُطلب من كل من يحتفظ بمنشوراتك أن يحذفه.
edited = معدّل
answers = رد على
passes-on = أعاد نشر منشور من
quotes = يقتبس من
passed-on = أعاد نشر هذا
pass-on = إعادة نشر
like = أعجبني
play-speed = السرعة
play-coming = ليس هنا بعد: يُشغَّل أثناء وصوله.
media-coming = ليس هنا بعد: سيُجلب حالما يتصل من لديه نسخة منه.

follow = متابعة
unfollow = إلغاء المتابعة
profile = أنت
profile-edit = تعديل
profile-name = الاسم
profile-bio = نبذة عنك
profile-picture = الصورة
profile-parts = ما نشره
profile-empty = لا منشورات هنا.
profile-coming = يجري البحث عن منشوراته. ستصل حالما يتصل من يحتفظ بها.
profile-unknown = لا شيء منه هنا. تابعه لجلب ما نشره.
posts-count = { $n ->
    [one] منشور واحد
   *[other] { $n } من المنشورات
}

people-whom = من تريد أن تتابع؟ عنوان أو رابط أو صفحة ويب
people-empty = أنت لا تتابع أحدًا بعد.
people-coming = في الطريق
people-quiet = بصمت
people-nobody = هذا ليس عنوانًا ولا رابطًا ولا صفحة ويب.

spoken-of = يدور الحديث عنهم هنا
spoken-of-why = { $n ->
    [one] شخص واحد هنا يرد عليهم أو يعيد نشر ما كتبوا
   *[other] { $n } من الأشخاص هنا يردون عليهم أو يعيدون نشر ما كتبوا
}
scan = صورة لرمز QR لشخص ما
scan-camera = استخدام الكاميرا
scan-nothing = لم يُعثر على رمز QR في هذه الصورة. التقطها من مسافة أقرب وبالرمز كاملاً.
alerts-empty = لم يرد عليك أحد بعد.
alerts-read = تعليم الكل كمقروء
alerts-strangers = { $n ->
    [one] إشعار من شخص لا يعرفه أحد ممن تتابعهم
   *[other] { $n } من الإشعارات من أشخاص لا يعرفهم أحد ممن تتابعهم
}
reason-reply = رد عليك
reason-thread = كتب في محادثة لك
reason-quote = اقتبس منك
reason-repost = أعاد نشر منشورك
reason-like = أعجبه منشورك
reason-vote = صوّت على منشورك
reason-mention = ذكرك
reason-follow = يتابعك

search-what = كلمات أو #وسم أو اسم
search-nothing = لا شيء مما هو هنا فيه هذه الكلمات.

network-alone = غير متصل بأي نظير
network-alone-text = تُحفظ منشوراتك هنا وتُرسل حالما يتصل أحد النظراء.
network-peers = { $n ->
    [one] متصل بعقدة واحدة
   *[other] متصل بعدد { $n } من العقد
}
network-friends = { $n ->
    [one] إحداها تتابع أشخاصًا تتابعهم أو تتابعك: فهي تحتفظ بمنشوراتهم أيضًا.
   *[other] { $n } منها تتابع أشخاصًا تتابعهم أو تتابعك: فهي تحتفظ بمنشوراتهم أيضًا.
}
network-no-friends = لا تتابع أي منها أحدًا ممن تتابعهم.
network-kept-by = { $n ->
    [one] يُعرف شخص واحد يحتفظ بمنشوراتك.
   *[other] يُعرف { $n } من الأشخاص يحتفظون بمنشوراتك.
}
network-kept-by-nobody = لا يُعرف بعد أحد يحتفظ بمنشوراتك.
network-waits = آخر ما نشرته ينتظر هنا حتى يحضر أحدهم.
network-off = عقدتك لا تعمل
network-off-text = هنا يمكن القراءة فقط: لا يُجلب شيء ولا يُنشر شيء.
network-listen = أين يصل إليك الآخرون
network-connected = العقد المتصلة
network-relayed = عبر شخص آخر
public = لأي متصفح
public-text = منشوراتك كصفحة لا تحتاج إلى OurSpace: يقرؤها كل من يصل إلى هذا الجهاز، ويتحقق متصفحه من صحتها. وهناك أيضاً الخلاصات التي تحتفظ بها دائماً.
public-on = السماح للجميع بالقراءة
public-off = إيقاف القراءة للجميع
network-kept = ما تحتفظ به من الآخرين
network-used = هنا { $x } من الملفات.
network-quota = يُحتفظ بما لا يزيد على { $x }.
network-paused = الصور والصوت والفيديو في الانتظار.
network-brought = وصل منذ التشغيل:
way-nodes = { $x } من عقد أخرى (IPFS)
way-web = { $x } من خوادم الويب
way-news = { $x } أخبارًا

storage = التخزين
storage-quota = غيغابايت للملفات، وملفاتك منها
storage-paused = لا تجلب صورًا ولا صوتًا ولا فيديو الآن
device = هذا الجهاز
device-until = يمكنه النشر باسمك حتى
device-backup = النسخة الاحتياطية تحوي كل شيء، ومفاتيحك أيضًا، مختومة بكلمة المرور.

trouble-title = لم ينجح ذلك
trouble-absent = لا توجد صفحة كهذه. ربما حُذف المنشور.
trouble-failed = حدث خطأ هنا، ولم يكن بسببك. سجل البرنامج يقول المزيد.

door-misdirected = عنوان خاطئ
door-misdirected-text = لا يجيب هذا البرنامج إلا عن أسماء هذا الجهاز.
door-foreign = ليس من هنا
door-foreign-text = أرادت صفحة من موقع آخر أن تغيّر شيئًا باسمك. لم يتغيّر شيء.
door-locked = لك وحدك
door-locked-text = افتح الرابط الذي عرضه OurSpace عند بدء تشغيله. سيبقى هذا المتصفح مسجّلًا.

start-title = مرحبًا بك في OurSpace
start-text = تبقى منشوراتك على جهازك وعند من يتابعونك. لا خادم ولا شركة: اسمك مفتاح لا يملكه غيرك.
start-return = لديك حساب
start-return-text = كيف ينتقل إلى هنا؟
start-list = كلماتك
start-name = ما اسمك؟
start-password = كلمة مرور لهذا الجهاز
password-show = إظهار كلمة المرور
start-password-text = تحمي مفتاحك هنا. لا أحد يستطيع أن يرسل لك أخرى.
start-no-password = كلمة المرور الفارغة لا تحمي شيئًا.
start-new = أنشئ حسابًا جديدًا
start-again = ابدأ من جديد بكلمات أخرى
start-have = لدي حساب بالفعل
start-picture = صورة لك، إن أردت
return-words = بكلماته
return-backup = بنسخة احتياطية
return-backup-text = يعود كل شيء كما كان. إذا كان الجهاز الذي أُخذت منه ما زال يعمل، فأضف هذا الجهاز إليه بدلاً من ذلك.
return-key = بملف يحوي مفتاحه
return-file = الملف
return-password = كلمة مروره
return-busy = جارٍ الاسترجاع…
return-device = كجهاز إضافي
return-device-text = يسمح جهازك الآخر لهذا الجهاز. لا تُكتب كلمات، ولكل جهاز مفتاحه الخاص.
return-device-code = إظهار رمز هذا الجهاز
join-code = على جهازك الآخر افتح الإعدادات ثم الأجهزة وأعطه هذا الرمز.
join-words = يجب أن يُظهر الكلمات نفسها:
join-answer = ما يجيب به جهازك الآخر
finish-title = حسابك جاهز تقريباً
finish-text = توقف إنشاؤه بعد أن رأيت كلماتك. كلمة المرور التي اخترتها تُكمله.
list-title = كلماتك
list-text = اكتبها على ورق بهذا الترتيب. هي حسابك: من يملكها فهو أنت، وبدونها لا يستطيع أحد مساعدتك. تُعرض الآن فقط.
list-successor = قائمة ثانية، ليوم تضيع فيه الأولى
list-successor-text = احفظها في مكان آخر. بها يستطيع حساب جديد أن يكمل حسابك مع متابعيك.
list-written = لقد كتبتها
list-done = افتح خطي الزمني

bookmark = احفظ للعودة إليه
unbookmark = أزل من المحفوظات
bookmarks = المحفوظات
bookmarks-empty = تظهر هنا المنشورات التي تحفظها. لا يعلم بها أحد غيرك.
edit = تعديل
edit-title = العنوان
edit-text = النص
edit-alt = ماذا يُظهر الملف { $n }؟
edit-kept = تبقى النسخة الأقدم بجانب الجديدة.
edit-changed = عُدّل هذا المنشور في مكان آخر في هذه الأثناء. افتحه من جديد لترى ما صار إليه؛ وما كتبته يبقى هنا.
history = كل النسخ
keep-away = كتم أو حظر
profile-choices = الكتم والحظر والمزيد
mute = كتم
mute-week = كتم لمدة أسبوع
mute-thread = اكتم هذه المحادثة
advised-by = أخفاه { $x }:
advised-anyway = إظهار على أي حال
advise = إخفاء ونصح الآخرين بذلك
advise-text = من اشترك فيما تخفيه لن يرى شيئاً لهم أيضاً، ويعرف السبب. تقول خلاصتك ذلك للجميع.
advise-reason = لماذا؟
subscribe = أخفِ عني ما يخفونه
unsubscribe = لا تُخفِ بعد الآن ما يخفونه
unmute = أظهر من جديد
muted = ما لا تريد أن تراه
muted-word = كلمة
block = حظر
block-sure = يُحذف هنا كل ما هو منه، ولا يُجلب منه شيء بعد ذلك.
people-qr = رابطك كرمز QR
look = ألقِ نظرة
look-text = يمكن أن ينتقل إليك خمسة جيران للتجربة، على هذا الجهاز فقط. وبنقرة واحدة يرحلون.
look-busy = إنهم ينتقلون…
look-there = هؤلاء الجيران للتجربة، على هذا الجهاز فقط.
look-leave = اصرفهم

programs = برامج أخرى
programs-text = تستطيع برامج هذا الجهاز أن تقرأ وتكتب نيابة عنك، برمز يمكنك سحبه.
token-name = ما اسم البرنامج؟
token-writes = يمكنه النشر باسمك
token-reads = يمكنه القراءة فقط
token-make = أنشئ رمزًا
token-revoke = سحب
token-made = رمز
token-text = أعطه للبرنامج. يُعرض الآن فقط.

followers = المتابعون
published = نُشر.
published-waits = سيصل إلى من يتابعك بمجرد أن تتصلا.
undo = تراجع
people-suggested = أشخاص ربما تعرفهم
followed-by = يتابعه { $x }
followed-by-some = يتابعه { $n } ممن تتابعهم
wallet-title = استخدم محفظتي
wallet-text = حسابك على إيثريوم هو اسمك هنا. توقّع المحفظة مرة واحدة أن هذا الجهاز يستطيع النشر لمدة عام، ولا يستطيع تحريك المال.
wallet-none = لم يُعثر على محفظة في هذا المتصفح. محفظة مثل MetaMask تظهر هنا.
wallet-sign = وقّع بمحفظتي
wallet-sign-text = تعرض لك المحفظة ما توقّعه: يستطيع هذا الجهاز النشر باسمك لمدة عام.
wallet-rejected = لقد رفضت، ولم يُوقَّع شيء.
wallet-locked = المحفظة مقفلة أو تنتظرك. افتحها ثم حاول مرة أخرى.
wallet-wrong = لم تعطِ المحفظة توقيعاً لهذا الحساب. هل هي مقفلة، أو على حساب آخر؟ حاول مرة أخرى.
wallet-other = اختر حسابًا آخر
wallet-again = اختر الحساب من جديد: أُعيد تشغيل هذا البرنامج في هذه الأثناء.

devices = الأجهزة
device-renew = السماح لسنة أخرى
device-renew-text = يمكنه النشر باسمك لسنة أخرى.
device-revoke = سحب الإذن
device-revoke-text = لن يُصدَّق أي شيء يوقعه من الآن. استخدم هذا إذا فُقد أو سُرق. تُفقد المنشورات الموجودة عليه وحده.
device-add = السماح لجهاز آخر
device-add-text = شغّل OurSpace هناك، وقل إن لديك حساباً بالفعل، واختر جهازاً إضافياً. سيُظهر رمزاً.
device-code = رمز الجهاز الجديد
device-same = يجب أن يُظهر الجهاز الجديد هذه الكلمات. إن أظهر غيرها فقد وضع أحدهم جهازه مكانه: توقف هنا.
device-answer = أعطِ هذا الجواب للجهاز الذي يُظهر الكلمات نفسها. ليس سراً.
device-answer-code = الجواب كرمز QR
device-this = هذا الجهاز
device-valid = يمكنه النشر
device-ended = انتهت مدته
device-revoked = سُحب إذنه
follow-how = كيف تتابعهم
follow-quiet = بصمت: لا يعلم أحد غيرك
follow-text = النص فقط: بلا صور أو صوت أو فيديو
follow-pinned = الاحتفاظ بكل شيء دائماً
follow-quota = أقصى حجم للملفات بالغيغابايت؛ 0 كما للجميع
look-pages = فاتح أو داكن
look-auto = حسب الجهاز
look-light = فاتح
look-dark = داكن
alerts-which = أخبرني عندما شخص ما
blocked = المحظورون
unblock = السماح مجدداً
moving = نقل وجلب
moving-going = جارٍ التنفيذ…
moving-packed = خلاصتك جاهزة.
moving-save = حفظ الملف
moving-out = خذ منشوراتك معك
moving-out-text = ملف واحد بكل ما نشرت: صفحات لأي متصفح أو مضيف، وخلاصات لأي قارئ.
moving-pack = حزم
moving-in = اجلب ما لديك في أماكن أخرى
moving-in-text = أرشيف ماستودون أو خلاصة (RSS أو Atom أو JSON) أو ملف حُزم هنا. لا يدخل شيء مرتين.
moving-profile = الاسم والصورة والوصف أيضاً
moving-taken = { $n ->
    [one] دخل منشور واحد.
   *[other] دخل { $n } من المنشورات.
}
moving-updated = { $n ->
    [one] واحد منها نسخة جديدة.
   *[other] { $n } منها نسخ جديدة.
}
moving-nothing = لم يُختر أي ملف.
backup = نسخة احتياطية
backup-password = كلمة مرور حسابك
backup-new-password = كلمة مرور لهذه النسخة الاحتياطية
password-again = كلمة المرور نفسها مرة أخرى
password-differs = كلمتا المرور غير متطابقتين.
backup-save = احفظ نسخة احتياطية

time-now = الآن
time-minutes = { $n } د
time-hours = { $n } س
time-days = { $n } ي
time-day = { $day } { $month } { $year }
month-01 = يناير
month-02 = فبراير
month-03 = مارس
month-04 = أبريل
month-05 = مايو
month-06 = يونيو
month-07 = يوليو
month-08 = أغسطس
month-09 = سبتمبر
month-10 = أكتوبر
month-11 = نوفمبر
month-12 = ديسمبر

list-old = هذه الكلمات لم تعد صالحة
list-old-text = لقد بدأت من جديد في صفحة أخرى. سيحصل حسابك على الكلمات التي تظهر الآن: اكتب هذه.
copy-link = نسخ الرابط
hide = إخفاء هذا المنشور
mute-thread-week = كتم هذه المحادثة أسبوعًا
muted-until = إلى متى
muted-always = دائمًا
muted-days = { $n ->
    [one] يومًا واحدًا
    [few] { $n } أيام
   *[other] { $n } يومًا
}
post-of = منشور من { $x }
blocked-them = لقد حظرت هذا الشخص: لا يُجلب ولا يُعرض أي شيء منه.
write-nothing = لا شيء فيه بعد: اكتب شيئًا أو أضف صورة.
write-quote = ماذا تقول عن هذا؟
file-kind = لا يمكن قبول هذا النوع من الملفات. الصور والصوت والفيديو مقبولة.
file-damaged = هذا الملف تالف. احفظه مرة أخرى في البرنامج الذي جاء منه.
file-large = هذا الملف كبير جدًا. صغّره أولًا.
password-wrong = كلمة المرور هذه غير صحيحة.
device-code-wrong = هذا ليس رمز جهاز، أو ينقصه جزء. انسخه أو امسحه مرة أخرى.
device-many = لحسابك أقصى عدد ممكن من الأجهزة. اسحب واحدًا أولًا.
device-over = لم يعد يجوز لهذا الجهاز النشر: انتهت مدته. جدّدها في الإعدادات، الأجهزة.
device-taken-back = سُحب هذا الجهاز من جهاز آخر: لم يعد يجوز له النشر.
clock-wrong = ساعة هذا الجهاز خاطئة. اضبطها ثم انشر مرة أخرى.
web-private = هذه الصفحة في شبكة خاصة. الأمر `ourspace follow --private` يتابعها رغم ذلك.
return-words-wrong = هذه ليست كلمات حساب: إحداها مكتوبة خطأ أو ناقصة أو في غير مكانها.
return-no-file = اختر الملف أولًا.
look-coming = جيرانك ينتقلون الآن
look-coming-text = ستظهر منشوراتهم هنا خلال ثوانٍ.
timeline-returned = يجري البحث عن منشوراتك
timeline-returned-text = تأتي حالما يتصل جهازك الآخر أو شخص يحتفظ بها. رابط صديق في صفحة الأشخاص يساعد في العثور عليها.
away = ‏OurSpace لا يعمل على جهازك. شغّله من جديد: تتابع هذه الصفحة وحدها، ويبقى ما تكتبه.
saved = حُفظ.
scan-no-camera = لا يمكن استخدام كاميرا هنا. اختر صورة للرمز بدلًا من ذلك.
profile-unread = تعذرت قراءة هذه الصفحة: { $x }
subscribe-text = من تتابعه بنفسك يظهر رغم ذلك.
back = رجوع
zoom-close = إغلاق
zoom-before = السابقة
zoom-next = التالية
advised-title = مخفي: { $x }
write-long = هذا النص أطول من أن يكون منشورًا واحدًا. اختصره أو اجعله منشورين.
return-no-backup = هذا الملف ليس نسخة احتياطية من OurSpace.
return-no-key = لا يوجد مفتاح في هذا الملف.
file-cut = هذا الملف تالف أو مقطوع. انسخه مرة أخرى.
moving-wrong = لا توجد في هذا الملف منشورات يمكن إحضارها. يصلح أرشيف ماستودون أو خلاصة أو ملف حُزم هنا.
hidden-now = هذا المنشور مخفي.
follows-none = لا متابعات علنية.
followers-none = لا يُعرف أحد يتابع هذا الحساب علنًا.
thread-root-deleted = حُذف أول منشور في هذه المحادثة.
post-waits = لا يُعرف بعد أن أحدًا غيرك لديه هذا المنشور. سيُرسل حالما يحضر من يتابعك.
post-whole = اقرأه كاملًا
advisers = من تتبع نصيحتهم بإخفاء شيء
exempted = من تريد رؤيتهم رغم نصيحة الآخرين
exempted-end = اتبع النصيحة من جديد
delete-not = احتفظ به
scan-device = صورة لرمز QR على جهازك الآخر
join-answer-wrong = هذا ليس ردًا لهذا الجهاز، أو ينقصه جزء. انسخه أو امسحه مرة أخرى.
edit-gone = حُذف هذا المنشور في هذه الأثناء. ما كتبته يبقى هنا: انسخه لتكتبه من جديد.
feed-behind = ما زال البحث جاريًا عن أحدث منشوراتك كي لا يضيع شيء منها. حاول مرة أخرى بعد دقيقة.

reader-checking = متصفحك يتحقق مما وصله…
reader-genuine = أصلي: وقّعه هذا الحساب في { $x }. وقد تحقق متصفحك من ذلك.
reader-altered = هذه النسخة ليست أصلية. غيّرها أحدهم بعد أن وقّعها صاحبها، فلا يُعرض منها شيء. قد يكون المحتوى نفسه في مكان آخر دون تغيير.
reader-unchecked = تعذّر التحقق من هذه الصفحة فلا تُعرض. أعد تحميلها بعد قليل.
reader-file-altered = عُدّل هذا الملف فلا يُعرض.
reader-file-absent = هذا الملف ليس هنا.
reader-not-shown = لا يُعرض: { $x }
reader-play = تشغيل
reader-follow = للمتابعة، الصق هذا العنوان في صفحة الأشخاص في OurSpace لديك.

invite = دعوة
invite-text = أرسل رابطك إلى صديق، أو دعه يمسح رمز QR. يلصق الرابط أو يمسح الرمز في صفحة الأشخاص ليتابعك.
invite-direct = يعمل هذا الرابط من أي مكان على الإنترنت.
invite-relayed = يعمل هذا الرابط من أي مكان على الإنترنت، عبر مُرحِّل.
invite-ipv6 = خارج شبكتك المحلية، لا يعمل هذا الرابط إلا لمن لديهم IPv6.
invite-lan = لا يعمل هذا الرابط حاليًا إلا في شبكتك المحلية. أما خارجها فتصل منشوراتك إلى صديقك حالما يمكن الوصول إلى عقدتك أو عقدته.
invite-local = لا يعمل هذا الرابط إلا على هذا الجهاز، لأن العقدة تعمل بالخيار ‎--local.
invite-offline = عقدتك لا تعمل، لذا لا يحوي هذا الرابط إلا حسابك. شغّل OurSpace ليتمكن صديقك من الاتصال.

search-pending = متابعات قيد الانتظار
search-title = يجري البحث عن هذا الحساب
search-retry = إعادة المحاولة
search-peers = نظراء OurSpace
search-ipfs = شبكة IPFS DHT
search-mainline = شبكة Mainline DHT
search-running = جارٍ البحث
search-offline = غير متصل
search-not-found = لم يُعثر عليه
search-unreachable = مُدرج، لكن العقدة لم تستجب
search-connected = متصل بعقدة مُدرجة
search-ago = قبل { $x }
search-next = المحاولة التالية بعد { $x }.
search-waiting = في انتظار نظير لديه هذه الخلاصة.
time-seconds = { $n } ث
media-relayed = الوسائط في انتظار اتصال مباشر. لا يسمح جهازا التوجيه لديكما إلا بمُرحِّل عام ينقل النصوص. ستصل الوسائط عندما يعيد أحدكما توجيه منفذ، أو تتوفر عقدة OurSpace يمكن الوصول إليها.

network-status = الاتصال
network-problem = مشكلة:
network-parties = الجهات التي تتصل بها عقدتك
reach-local = تعمل هذه العقدة بالخيار ‎--local، لذا لا يمكن لأحد الوصول إليها من خارج هذا الجهاز.
reach-direct = يمكن للآخرين الوصول إلى هذه العقدة مباشرة.
reach-relayed = يصل الآخرون إلى هذه العقدة عبر مُرحِّل، ثم يتصلون مباشرة إذا سمح جهازا التوجيه بذلك.
reach-ipv6 = لا يمكن للآخرين الوصول إلى هذه العقدة إلا عبر IPv6، وليس لها مُرحِّل.
reach-unknown = لا يُعرف بعد هل يمكن للآخرين الوصول إلى هذه العقدة، وليس لها مُرحِّل.
reach-unreachable = لا يمكن للآخرين الوصول إلى هذه العقدة، وليس لها مُرحِّل. أعد توجيه منفذها (4011 افتراضيًا، TCP وUDP) في جهاز التوجيه لديك. ما زال بإمكانها الجلب من العقد التي يمكن الوصول إليها.
reach-relay-error = آخر خطأ في المُرحِّل: { $x }
reach-external-failed = لم تصل اختبارات الاتصال إلى هذه العقدة على { $x }. تحقق من الخيار ‎--external-address ومن إعادة توجيه المنفذ في جهاز التوجيه لديك.
dht-causes = السبب: { $x }
ipfs-off = العقدة خارج شبكة IPFS DHT العامة (‎--no-ipfs أو ‎--local).
ipfs-no-peers = العقدة خارج شبكة IPFS DHT: لا يوجد نظير محفوظ، والخيار ‎--no-well-known-hosts يستبعد قائمة التمهيد. حدّد نظيرًا بالخيار ‎--ipfs-peer.
ipfs-joining = جارٍ الانضمام إلى شبكة IPFS DHT.
ipfs-joined = انضمت العقدة إلى شبكة IPFS DHT. سيُعلن عن حسابك فيها حالما يصبح للعقدة عنوان عام أو عنوان عبر مُرحِّل.
ipfs-announced = انضمت العقدة إلى شبكة IPFS DHT. حسابك مُعلن فيها، فيمكن للآخرين العثور عليك بعنوانك.
ipfs-failed = تعذّر الانضمام إلى شبكة IPFS DHT؛ وتواصل العقدة المحاولة. تحقق من اتصالك بالإنترنت، أو حدّد نظيرًا بالخيار ‎--ipfs-peer.
mainline-off = العقدة خارج شبكة Mainline DHT (بسبب ‎--no-rendezvous أو ‎--local).
mainline-no-peers = العقدة خارج شبكة Mainline DHT: لا توجد عقدة محفوظة، والخيار ‎--no-well-known-hosts يستبعد خوادم التمهيد. حدّد عقدة بالخيار ‎--dht-node.
mainline-joining = تنضم العقدة إلى شبكة Mainline DHT عند الحاجة.
mainline-joined = انضمت العقدة إلى شبكة Mainline DHT. لا يُعلن عن حسابك فيها إلا ما دام من المحتمل أن يكون منفذ العقدة مفتوحًا.
mainline-announced = انضمت العقدة إلى شبكة Mainline DHT وأعلنت عن حسابك فيها.
mainline-failed = تعذّر الانضمام إلى شبكة Mainline DHT؛ وتواصل العقدة المحاولة. تحقق من أن شبكتك تسمح ببروتوكول UDP، أو حدّد عقدة بالخيار ‎--dht-node.
party-ipfs-bootstrap = يعرف نظراء التمهيد في IPFS (وهم { $x }) عنوان IP الخاص بك ومعرّف عقدتك، ويرى محلّل DNS لديك أسماءهم. لا يُتصل بالنظراء المضمَّنين في البرنامج إلا إذا لم يستجب أي نظير محفوظ؛ والخيار ‎--no-well-known-hosts يعطّل الاتصال بهم.
party-ipfs-dht = تعرف خوادم IPFS DHT عناوين IP الخاصة بك، وحسابك، والخلاصات التي تتابعها علنًا، والحسابات التي تبحث عنها، بما فيها التي تتابعها بصمت. يمكن لكل من يعرف حسابك أن يجد عنوان IP الخاص بك هناك. الخيار ‎--no-ipfs يعطّل ذلك.
party-relays = ترى المُرحِّلات ({ $x }) عنوان IP الخاص بك، ومن يتصل بك، وحجم البيانات المنقولة. ولا يمكنها قراءة هذه البيانات.
party-mainline-bootstrap = تعرف خوادم التمهيد في Mainline (وهي { $x }) عنوان IP الخاص بك. لا يُتصل بالخوادم المضمَّنة في البرنامج إلا إذا لم تستجب أي عقدة أخرى؛ والخيار ‎--no-well-known-hosts يعطّل الاتصال بها.
party-mainline-dht = تعرف عقد Mainline DHT عنوان IP الخاص بك، وقيم التجزئة لحسابك وللخلاصات التي تحتفظ بها دائمًا وللحسابات التي تبحث عنها. يمكن لكل من يعرف حسابك أن يجد عنوان IP الخاص بك هناك. الخيار ‎--no-rendezvous يعطّل ذلك.
party-peers = تعرف عقد OurSpace الأخرى عناوين IP الخاصة بك، وحسابك، ومن تتابعهم علنًا، والخلاصات التي تطلبها منها.
party-local-network = ترى الأجهزة في شبكتك المحلية أن عقدة OurSpace تعمل هنا (mDNS). الخيار ‎--no-mdns يعطّل ذلك.
party-router = يُطلب من جهاز التوجيه لديك فتح منفذ العقدة (UPnP). الخيار ‎--no-upnp يعطّل ذلك.
party-web-hosts = تعرف مواقع الويب عنوان IP الخاص بك عندما تتابع خلاصة تستضيفها، أو تعاين رابطًا إليها.
