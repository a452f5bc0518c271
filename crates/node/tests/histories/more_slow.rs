//! Further seeds of the random histories.

macro_rules! more_histories {
    ($($name:ident: $first:literal,)*) => {$(
        #[test]
        fn $name() {
            super::run($first..$first + 10);
        }
    )*};
}

more_histories! {
    more_histories_from_0: 0,
    more_histories_from_10: 10,
    more_histories_from_20: 20,
    more_histories_from_30: 30,
    more_histories_from_40: 40,
    more_histories_from_50: 50,
    more_histories_from_60: 60,
    more_histories_from_70: 70,
    more_histories_from_80: 80,
    more_histories_from_90: 90,
    more_histories_from_100: 100,
    more_histories_from_110: 110,
    more_histories_from_120: 120,
    more_histories_from_130: 130,
    more_histories_from_140: 140,
    more_histories_from_150: 150,
    more_histories_from_160: 160,
    more_histories_from_170: 170,
    more_histories_from_180: 180,
    more_histories_from_190: 190,
}
