# The terminal, and the editing of a line on it.
ringhold_library(rh_client_editor
  SOURCES completion.cpp edit_buffer.cpp edited_line.cpp history.cpp key_completion.cpp key_reader.cpp line_editor.cpp
          line_view.cpp syntax_match.cpp terminal.cpp
  LINKS rh_client_text rh_disk
  CODE cold)
