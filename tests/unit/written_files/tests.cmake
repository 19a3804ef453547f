# Not one layer: whatever Ringhold writes into a file, it reads again.
ringhold_unit_test(written_files LINKS rh_acl rh_control rh_raft_io rh_client_editor rh_transfer_archive)
