//! Groups whose owner hands them over, leaves or loses a device.

use ourspace_node::messages::{ChatChange, ChatError, ChatState};
use ourspace_protocol::tox::Peer;

use crate::{
    chat::{create, invite, settle},
    friends_devices::second_device,
    setup::Setup,
    user::User,
};

fn assert_owner(id: Peer, all: &[&User], owner: &User) {
    settle(all);
    let roles = |user: &User| {
        Vec::from_iter(
            user.group(id)
                .members
                .iter()
                .map(|one| (one.account, one.admin, one.joined)),
        )
    };
    for one in all {
        assert_eq!(one.group(id).owner, Some(owner.account()));
        assert_eq!(roles(one), roles(owner));
    }
}

#[test]
fn a_group_outlives_one_owner_after_another() {
    let [ada, bea, cy, dan, eve] = ["ada", "bea", "cy", "dan", "eve"].map(User::named);
    let id = create(&[&ada, &bea, &cy, &dan]);
    ada.change(id, ChatChange::Owner(cy.account()));
    assert_owner(id, &[&ada, &bea, &cy, &dan], &cy);
    assert!(matches!(
        ada.chats()
            .change(id, vec![ChatChange::Owner(bea.account())]),
        Err(ChatError::NotOwner)
    ));
    cy.change(id, ChatChange::Remove(ada.account()));
    // The owner and the heir leave without knowing of each other.
    cy.change(id, ChatChange::Leave);
    bea.change(id, ChatChange::Leave);
    settle(&[&ada, &bea, &cy, &dan]);
    assert_eq!(ada.group(id).state, ChatState::Removed);
    invite(id, &dan, &eve, &[]);
    dan.change(id, ChatChange::Admin(eve.account(), true));
    assert_owner(id, &[&dan, &eve], &dan);
    assert_eq!(eve.group(id).name, "Family");
    assert_eq!(
        Vec::from_iter(eve.group(id).members.iter().map(|one| one.admin)),
        [true; 2]
    );
}

mod slow {
    use super::*;

    #[test]
    fn of_two_handovers_at_once_the_earlier_counts_and_nothing_is_lost() {
        let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(User::named);
        let laptop = second_device(&ada);
        let id = create(&[&ada, &bea, &cy, &dan]);
        settle(&[&ada, &laptop, &bea, &cy]);
        ada.change(id, ChatChange::Owner(bea.account()));
        laptop.change(id, ChatChange::Owner(cy.account()));
        assert_owner(id, &[&laptop, &cy], &cy);
        cy.change(id, ChatChange::Remove(dan.account()));
        assert_owner(id, &[&ada, &laptop, &bea, &cy], &bea);
        assert_eq!(cy.group(id).other_handover, Some(cy.account()));
        assert_eq!(bea.group(id).members.len(), 3);
    }

    #[test]
    fn without_a_vault_a_new_device_is_invited_to_its_groups() {
        let [lost, bea] = ["ada", "bea"].map(User::named);
        let id = create(&[&lost, &bea]);
        let ada = User::of(Setup::of("ada"));
        ada.fetch(&bea, ada.account());
        settle(&[&ada, &bea]);
        assert_eq!(ada.group(id).state, ChatState::Invited);
        ada.change(id, ChatChange::Join);
        bea.say(id, "welcome back");
        assert_owner(id, &[&ada, &bea], &ada);
        assert_eq!(ada.reads(id), ["welcome back"]);
    }

    #[test]
    fn a_second_invitation_is_accepted_once_if_the_first_was_never_answered() {
        let [ada, bea] = ["ada", "bea"].map(User::named);
        let id = ada.chats().create("Family", &[bea.account()]).unwrap().id;
        settle(&[&ada, &bea]);
        ada.change(id, ChatChange::Remove(bea.account()));
        invite(id, &ada, &bea, &[]);
        let members = ada.group(id).members;
        assert!(members.iter().all(|one| one.joined));
        assert!(members.iter().any(|one| one.account == bea.account()));
    }
}
