/* Any file is either a scene that lab live can play, or gets a message with its line. */
#include "lab/show/live/scene/scene.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct scene scene;
    struct buffer mistakes = {};

    if (scene_parse(&scene, "a.scene", (struct text){(const char *)data, size}, &mistakes)) {
        assert(scene.card_count > 0 && scene.cues[0].verb == CUE_STEP);
        for (size_t i = 0; i < scene.count; i++) {
            assert(scene.cues[i].card < scene.card_count && text_is_utf8(text_of(scene.cues[i].text)));
        }
    } else {
        assert(mistakes.length > 0 && text_is_utf8(buffer_text(&mistakes)));
    }
    scene_free(&scene);
    buffer_free(&mistakes);
    return 0;
}
