//! Public paths of earlier releases that have been renamed. They keep old programs compiling, and
//! nothing in this crate uses them.

pub(crate) mod machine {
    #[doc(hidden)]
    pub mod dice {
        pub use crate::machine::rng::Rng as Dice;
    }
}

pub(crate) mod seams {
    pub use crate::seams::DhtStore as RowShelf;
}
