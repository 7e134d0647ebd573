/* parte5-chat/rules/identity: which of two chats prevails. */
#include "parte5-chat/rules/identity.h"

#include "tests/unit/unit.h"

static void the_served_chat_prevails_then_the_larger_then_the_lowest_number(void **)
{
    struct identity servers[4] = {};

    assert_int_equal(identity_choose(servers, 3), NO_SERVER);
    servers[1] = (struct identity){{"ana's"}, STANDING_BLANK};
    servers[2] = (struct identity){{"bia's"}, STANDING_STORED};
    assert_int_equal(identity_choose(servers, 3), 2);

    servers[1].standing = STANDING_STORED;
    assert_int_equal(identity_choose(servers, 3), 1);
    servers[3] = servers[2];
    assert_int_equal(identity_choose(servers, 3), 2);
    servers[1].standing = STANDING_SERVED;
    assert_int_equal(identity_choose(servers, 3), 1);
}

static void a_server_without_an_id_belongs_to_every_chat(void **)
{
    assert_false(identity_differs(identity_of(&(struct chat){}), TEXT("ana's")));
    assert_false(identity_differs(TEXT("ana's"), TEXT("")));
    assert_true(identity_differs(TEXT("ana's"), TEXT("bia's")));
}

UNIT_MAIN(cmocka_unit_test(the_served_chat_prevails_then_the_larger_then_the_lowest_number),
          cmocka_unit_test(a_server_without_an_id_belongs_to_every_chat))
