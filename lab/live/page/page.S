/* The files of the page, as C strings. recording.c joins them. */
    .section .rodata
    .global live_page_html, live_page_style, live_page_script
live_page_html:
    .incbin "lab/live/page/page.html"
    .byte 0
live_page_style:
    .incbin "common/web/colours.css"
    .incbin "lab/live/page/page.css"
    .byte 0
live_page_script:
    .incbin "lab/live/page/words.js"
    .incbin "common/web/elements.js"
    .incbin "lab/live/page/rows.js"
    .incbin "lab/live/page/cards.js"
    .incbin "lab/live/page/screen.js"
    .incbin "lab/live/page/menus.js"
    .incbin "lab/live/page/classroom.js"
    .incbin "lab/live/page/saved.js"
    .incbin "lab/live/page/page.js"
    .byte 0
    .section .note.GNU-stack, "", %progbits
