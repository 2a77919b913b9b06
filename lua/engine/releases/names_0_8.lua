--- The names that version 0.8.0 has. spec/released/names_spec.lua writes this file.
return {
    version = "0.8.0",
    commands = [[add-chart add-codes add-dates add-event add-guests add-items add-language add-node add-note
        add-production add-seats add-showtime add-waiting-room admissions admit agenda alarms alarms-check
        alarms-test applied apply-erasures arrange-chart arrangement audit backup backup-offsite backup-verify best
        bill block book broken-rules bug-report cancel cancel-event cancel-items cancel-orders cancel-production
        cancel-seat carry-over carry-step certificate-renew change-hall change-plugin change-type chart charts
        checklist close-event close-till cluster-time codes collect commands complete complete-argument
        complete-event complete-order config confirm correct-method correct-tax counter-goods cpu-profile customer
        date-prices deploy-policy deploy-together doctor door-conflicts doors drain draw drop-contacts-step
        earlier-state early-access encrypt-again enqueue erase-step erasures event event-totals events
        exchange-gift-card exit expire-payment explain explain-times extend feature-level fetch-profile find-seats
        finish-jobs forget forget-email format-csv free-seats get get-logs get-node-status get-raw-logs get-showtimes
        get-state gift-cards give goodwill guest-forms guest-list guest-share halls health help history hold
        house-seats import import-booking import-sources import-statement import-step imported-orders install-plugin
        invite invoice-transfers is-leader items jobs join journal journal-csv keep-house-seats key keys kill
        languages latest-payment leader ledger liabilities link-preview log login-change login-step lookup-orders
        monitor move move-free my-orders nodes observed observed-metrics observed-samples offer-profile open-event
        order order-notes orders outdated-plugins overlaps packages pay payment payment-providers payments people
        permissions place plugin plugin-changes plugin-checks plugin-get plugin-keys plugin-menu plugin-metrics
        plugin-migrate plugin-records plugin-retry-hook plugin-set plugin-views plugins policies policy
        policy-settings preview-prices price-list price-lists prices production productions programme promote-step ps
        purge questions quit reconcile record-run reentry refund rehearse-policy-settings rehearse-together reissue
        release release-door release-house-seats reload reload-step remove-chart remove-code remove-event remove-item
        remove-language remove-node remove-package remove-price-list remove-production remove-showtime
        remove-waiting-room removed-events reopen-sales replace-node reseal-step reserve reserve-seat reset-observed
        restore-event restore-status retire-copy retire-plan retire-step retirements rollback-policy run-progress
        runs sales sales-curves scan schedule-job scripts sealed-secrets search seat-names seats sell sell-items
        sell-package set set-answers set-cluster-time set-code set-contact set-date-prices set-event set-gates
        set-hall set-import-source set-item set-order set-package set-payment set-policy-settings set-price
        set-price-list set-production set-reentry set-seats set-waiting-room settings settings-set settings-test-mail
        settle shop-features snapshot split start-payment status store-alarms store-certificate store-settings swap
        sync-door takings tax ticket tickets till-counts tills timeline transfer-leader transfer-received transfers
        unblock uncancel-event uncancel-production undo-import unwait verify-draw wait waiting-room waits waive-fee
        waive-price waive-refund watch webhooks whoami withdraw-seat wrappers wrong-taxes]],
    policy_methods = [[add_item add_line allow amend attempt attribute_values best bill block book cancel chart
        chart_encode chart_encoded chart_plan chart_put chart_remove charts code_applied codes completion compute
        confirm correct_method correct_tax cost_of count derive each_order emit enqueue event event_put event_rechart
        event_remove event_reseat event_set events events_by_start extend finish first_entries forget forget_kept
        forget_order get give guest_forms guest_key hold hold_jobs ids is_too_large item_counts job job_add
        job_change job_fail job_list job_queues job_with_key judge key_at keys keys_about ledger ledger_copy
        ledger_count ledger_page ledger_put move near need_possible new_secret occupants order order_copy order_drop
        order_field order_put orders paid_since parse pay personal_fields pin_tickets plugin_bundle plugin_changed
        plugin_files plugin_inspect policy_default policy_files policy_put policy_record put_last random raw refund
        reinstate reissue release remove_item remove_line replacement report_rows report_sums reseat retire rulesets
        seats_view set set_answers set_contact set_json set_order_field set_time settings settlement_of single split
        swap take tally terms ticket tickets unblock used waive waive_price waive_refund with_codes within]],
    plugin_methods = [[add_item add_line amend announce attempt await_undo bank_account best bill block book
        broken_rules call cancel chart chart_plan chart_put chart_remove charts code_applied codes confirm
        confirm_sale correct_tickets count deposit deposit_status derive each_order emit end_deposit enqueue event
        event_put event_rechart event_remove event_set events events_by_start extend finish forget get give guest_key
        hold hold_items import import_order is_suspended issue_code issue_paid_cards item item_counts items jobs
        judge keep_seats keys ledger login_key may_pay_later move near new_customer new_secret order order_drop
        order_field orders pay publish purchase quota quote_items random raw records refund reissue release
        release_kept remove_code remove_item remove_line replace_code reseat restored_at revoke_code revoke_keys
        rulesets seats_view set set_answers set_code set_contact set_item settings single split swap take terms
        ticket tickets unblock used waive within]],
    declared_methods = [[add_item add_line amend announce block book cancel chart_put chart_remove confirm derive
        emit event_put event_rechart event_remove event_set extend finish forget give guest_key hold hold_items
        import issue_code keep_seats login_key move new_customer new_secret order_drop pay refund reissue release
        release_kept remove_code remove_item remove_line replace_code reseat revoke_code revoke_keys set_answers
        set_code set_contact set_item split swap take terms unblock waive]],
    capabilities = [[acme added_languages address_index alarms bills bucket_in_host bundles_of_0_4 bundles_of_0_5
        bundles_of_0_6 bundles_of_0_7 bundles_of_0_8 carry_over checkout_failures cluster_proof cluster_reload
        code_categories code_lists compact_attempts copied_undos corrected_methods corrected_refunds credited_uses
        date_prices deposit_codes deposits door_cards door_counts door_reentry ended_schedules entry_sources
        fees_by_event free_tickets full_price_names gift_card_history given_codes group_codes guest_change_counts
        guest_quotes halls hold_records house_seat_times import_sources import_terms imports instalments invitations
        items joint_deployments key_sweeps keys_aside ledger ledger_copies lost_payment_watch missing_payments
        new_day offline_doors old_seat_batches overdrawn_payments paced_erasures payment_requeue payment_steps
        plugin_quotas refund_claims refund_details replaced_confirm replaced_records resealing retirement
        retirement_upkeep run_terms runs runs_by_script scheduled_jobs screens shared_bundles sold_terms staff_rooms
        stepped_call_offs stepped_removals stepped_renamings stored_settings ticket_type_limits time_back timed_sales
        undo_cancellation used_twice]],
    declarations = {
        hooks = [[bill booked cancel confirm expire forget give pay refund release reseat split take tick]],
        plugin_hooks = [[call_off notice reschedule restore_event unwait]],
        argument = [[choices complete default help many means meta optional or_text pairs personal runs secret
            selects superseded]],
        argument_types = [[bool category chart customer duration event file int json money node one_of order seat
            string time]],
        best = [[orphans score]],
        charge = [[included per percent price refundable same_base skip_discounted skip_free source tax text]],
        code = [[amount categories currency events from group_size kind per per_customer per_event percent price_list
            text to unlimited uses]],
        command = [[about_node access again aliases args audience console_only description errors example group guest
            in_dry_run kind name options read response run secret since staff_role summary superseded]],
        grants = [[admit card early_access pay_later stock types]],
        guest = [[access args books bounds contact customer form held inherited order priority public_fields reserves
            route shared statuses waiting_list]],
        guest_bounds = [[max min]],
        guest_form = [[button details done ended labels show step text title]],
        job = [[run schedule where]],
        metric = [[help label run type]],
        migration = [[keys records]],
        needs = [[calls cluster commands http mail tx]],
        page = [[menu shop slots]],
        page_slots = [[basket checkout event list notice production ticket]],
        plugin = [[after before checks commands counter data_version depends exports grants hooks jobs listens
            metrics migrations name needs on page price publishes questions records routes rules secrets settings
            shop summary timers usher version wrappers]],
        policy = [[codes commands name productions rulesets usher waiting_room wrappers]],
        question = [[choices default help label max min per required show]],
        question_types = [[amount bool checkbox choice date money string text]],
        records = [[expires export indexes personal retire]],
        retire = [[drop files keep order]],
        route = [[access max_body priority rate run staff_role timeout]],
        rule = [[check code exempt exempts hint message name observe on overbook reason seat]],
        ruleset = [[best charges hold_max hold_ttl hooks late_confirm price questions rules settings types wait_ttl
            waiting_room]],
        setting = [[default help max min optional]],
        setting_types = [[bic bool duration iban int json money number string url]],
        shop = [[calendar_route item_forms payment resend_route sends_mail waiting_route]],
        shop_page = [[link position show title]],
        shop_payment = [[at_door lead_ms test]],
        timer = [[at_start every run]],
        verbs = [[always confirm extend give join keep reenter reseat scan split take wait]],
        view = [[group place title]],
        view_places = [[counter customer menu none order sale search tasks]],
        waiting_room = [[active claim group opens party rate window]],
    },
    shipped = {
        ["ballot"] = "8fd2a415d9cb4baabdeb33f53838b3e3c3dfd325bed0e767b634dd2de59dcb18",
        ["blocklist"] = "a77b4f545afcd355dab7c7c231af2794349c0e3fd999a6fe0b2a6da57e836bc3",
        ["confirm-email"] = "c50b57dadc21ae37f17699387deb004fdaf6fac1cfd38ff96230a203835388a8",
        ["extras"] = "89d9e856905fe6cc8be01f6e50f0fe2758abb5c8fddbb344ef000aed4e7554c9",
        ["invoices"] = "a827a16f73e3e00bd69f591c6544816d8273047aba20e0dbbf827474cb0da89a",
        ["mail"] = "94d189133b6a7babe4942afd72eba87d44cb807e919144216808c02ee3696730",
        ["members"] = "0f90d2795842b03c4d18cd20ea21e40b4fcc5d12e4ea2fdcdcab9c252d54c157",
        ["mollie"] = "97b99abe1e1783678a2c67ce20ca5033de8935ee471135d292de97aa1bdbeea4",
        ["pay-what-you-can"] = "9f6c8cc765a31aaceb47c1b942b44da18dec4900c15fe770b45d646885e89722",
        ["sales-report"] = "ed5cbbcc0e5013d97eaeda54ce799942bfd9e77e703194ea2cc335fb7f77b783",
        ["self-service"] = "ba2abcdcc973f21a3053e84dd69db42e59a111415be77a70797e9ab6f78c5da5",
        ["stripe"] = "6317960996411022917c06d1771ba2d220c07a753a4f37f6b5f6aa3da58a10f0",
        ["subscriptions"] = "71b8040fb33eb87a64f9bd69423b6e7238dab06c5581d25110a46afb9b4ff994",
        ["test-pay"] = "14a8964265bd120f1685dcd22a9abbf41ab9a7a8c64204411037d50ffee8a446",
        ["transfer"] = "4deaea3152eed0e2b8c45f7b032d84212b759ccfe3a53db8ea253c37766fc2a2",
        ["withdrawal"] = "8b9c5a0bcb0aaaa5ad134b89ef969cb66794e87eea53dd308f0b2bb5a81ad2ff",
    },
    libraries = {
        json = [[decode encode is_list list]],
        math = [[abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log log10 max maxinteger
            min mininteger modf pi pow rad random sin sinh sqrt tan tanh tointeger type ult]],
        string = [[byte char dump find format gmatch gsub len lower match pack packsize rep reverse sub unpack upper]],
        table = [[concat insert move pack remove sort unpack]],
        utf8 = [[char charpattern codepoint codes len offset]],
    },
    modules = {
        ["base.acme"] = [[obtain renewal_window]],
        ["base.annotations"] = [[INTERNAL parse]],
        ["base.argument_kinds"] = [[all event_of examples fixed from_rows listed of rows_by_prefix settings shape
            sorted values]],
        ["base.argument_text"] = [[]],
        ["base.bank_codes"] = [[is_bic is_iban references_in]],
        ["base.behaviours"] = [[ALL has problem]],
        ["base.bundle_files"] = [[]],
        ["base.calendar"] = [[date days month_days parse]],
        ["base.cells.amounts"] = [[currency plain read]],
        ["base.cells.dates"] = [[check_order clock is_date order_of read]],
        ["base.cells.report"] = [[SEATS_MAX list new quote reject too_big unprefixed where]],
        ["base.cells.rows"] = [[is_workbook read sheets]],
        ["base.cells.status"] = [[read]],
        ["base.cells.words"] = [[AND LETTER ROW SCREEN SEAT classify clean fold is_date is_error is_row_name key memo
            normalize set total_of trim]],
        ["base.cells.workbook"] = [[CELLS_MAX read]],
        ["base.cells.zip"] = [[UNPACKED_BYTES_MAX damaged open]],
        ["base.cjson"] = [[_NAME _VERSION decode decode_invalid_numbers decode_max_depth encode
            encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision encode_sparse_array
            new null]],
        ["base.cjson.safe"] = [[_NAME _VERSION decode decode_invalid_numbers decode_max_depth encode
            encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision encode_sparse_array
            new null]],
        ["base.codecs"] = [[any_next ascii_domain columns count crc32 crypto date distance duration error_codes fold
            gunzip gzip has_field inflate nfc normal_email qr text xml]],
        ["base.collections"] = [[append contains copy join set_of sorted_keys]],
        ["base.command_line"] = [[split up_to_cursor word_at]],
        ["base.command_parts"] = [[add-chart add-codes add-dates add-event add-guests add-items add-language add-node
            add-note add-production add-seats add-showtime add-waiting-room admissions admit agenda alarms
            alarms-check alarms-test applied apply-erasures arrange-chart arrangement audit backup backup-offsite
            backup-verify best bill block book broken-rules bug-report cancel cancel-event cancel-items cancel-orders
            cancel-production cancel-seat carry-over carry-step certificate-renew change-hall change-plugin
            change-type chart charts checklist close-event close-till cluster-time codes collect commands complete
            complete-argument complete-event complete-order config confirm correct-method correct-tax counter-goods
            cpu-profile customer date-prices deploy-policy deploy-together doctor door-conflicts doors drain draw
            drop-contacts-step earlier-state early-access encrypt-again enqueue erase-step erasures event
            event-totals events exchange-gift-card exit expire-payment explain explain-times extend feature-level
            fetch-profile find-seats finish-jobs forget forget-email format-csv free-seats get get-logs
            get-node-status get-raw-logs get-showtimes get-state gift-cards give goodwill guest-forms guest-list
            guest-share halls health help history hold house-seats import import-booking import-sources
            import-statement import-step imported-orders install-plugin invite invoice-transfers is-leader items jobs
            join journal journal-csv keep-house-seats key keys kill languages latest-payment leader ledger
            liabilities link-preview log login-change login-step lookup-orders monitor move move-free my-orders nodes
            observed observed-metrics observed-samples offer-profile open-event order order-notes orders
            outdated-plugins overlaps packages pay payment payment-providers payments people permissions place plugin
            plugin-changes plugin-checks plugin-get plugin-keys plugin-menu plugin-metrics plugin-migrate
            plugin-records plugin-retry-hook plugin-set plugin-views plugins policies policy policy-settings
            preview-prices price-list price-lists prices production productions programme promote-step ps purge
            questions reconcile record-run reentry refund rehearse-policy-settings rehearse-together reissue release
            release-door release-house-seats reload reload-step remove-chart remove-code remove-event remove-item
            remove-language remove-node remove-package remove-price-list remove-production remove-showtime
            remove-waiting-room removed-events reopen-sales replace-node reseal-step reserve reserve-seat
            reset-observed restore-event restore-status retire-copy retire-plan retire-step retirements
            rollback-policy run-progress runs sales sales-curves scan schedule-job scripts sealed-secrets search
            seat-names seats sell sell-items sell-package set set-answers set-cluster-time set-code set-contact
            set-date-prices set-event set-gates set-hall set-import-source set-item set-order set-package set-payment
            set-policy-settings set-price set-price-list set-production set-reentry set-seats set-waiting-room
            settings settings-set settings-test-mail settle shop-features snapshot split start-payment status
            store-alarms store-certificate store-settings swap sync-door takings tax ticket tickets till-counts tills
            timeline transfer-leader transfer-received transfers unblock uncancel-event uncancel-production
            undo-import unwait verify-draw wait waiting-room waits waive-fee waive-price waive-refund watch webhooks
            whoami withdraw-seat wrappers wrong-taxes]],
        ["base.console_declarations"] = [[command features first]],
        ["base.csv_syntax"] = [[cell unprotect]],
        ["base.currencies"] = [[ADP BEF BHD BIF BYB BYR CLF CLP DJF ESP GNF GRD IQD ISK ITL JOD JPY KMF KRW KWD LUF
            LYD MGF OMR PTE PYG ROL RWF TND TPE TRL UGX UYI UYW VND VUV XAF XAG XAU XBA XBB XBC XBD XDR XFO XFU XOF
            XPD XPF XPT XSU XTS XUA XXX]],
        ["base.dates"] = [[new]],
        ["base.did_you_mean"] = [[hint nearest]],
        ["base.diff"] = [[changed_files lines merge names of_files]],
        ["base.dns"] = [[texts]],
        ["base.errors"] = [[must reject reject_field]],
        ["base.feature_files"] = [[abandoned_deposits additions address_change addresses adjustable_default applying
            archive arguments aside attempt attempt_expiry attempt_format attempt_index attempts attendance audit
            basket belongings blocks booking_check bookings_list bringing_back broken_bookings broken_seats caller
            calling_off cancelled_cards cancelled_tickets carried_orders carry_over catalog catalogue change changes
            checkout_failures checkout_rules chosen_amounts clocks cluster_calls cluster_hooks code_aliases code_data
            code_uses command_outline comp_matching comp_seats comp_undos companions comps config confirmation
            consequences console console_copy contact_scan conversion copy_archives counters data data_types
            date_list date_patterns date_prices deadlines declared_types dependencies deposits description details
            disabled discounts door_lists door_rules doors draw ended_holds entered erasure erasure_scan erasures
            event event_list event_orders event_prices explorer export exporter failed_hooks feature_of_command
            features findings flow folders format former_prices free_cards free_tickets gift_card_history gift_cards
            gift_cards_list git given_up givers goods granting groups guest_lines guest_runner guest_tickets halls
            has_waiting_room histories history_choice hold_records holders house_seats importers in_order install
            installation installation_parts instalments invoice_transfers is_internal_key item_share kept_credits
            kept_money key_replacement keyed_jobs last_apply late_refund letter libraries likeness limit_rule limits
            lines listed_commands listed_guests load loader logins machine manifest marks matching methods migration
            migration_text mistakes money_summary monitoring names names_customer native_types nearest_command
            network new_day next_steps node_command_names notices observations offer_time offers offline_scans
            offsite_download offsite_files offsite_reader old_codes old_seats order order_steps order_views orders
            origin overlaps overlay overrides own_confirm pack package_prices packages page page_files part_of
            part_of_command parties permissions pickers pictures places plan plugin policy polls preview previews
            price_lists price_warnings productions profile profile_text programme promotion purchases query queue
            quota reading record_fields records recovery reentry released_runner removal removed_events replace_file
            replaced report requests restored restoring retention retirement roots routes rows runner runs sale_dates
            sales scan_forms scans schedules schema script_queries sealed sealed_codes season season_comps
            season_copy season_file seat_maps seat_name seat_proposal seating seating_plan secrets setting_text
            setting_values settings settlement setup share sharing shell shipped shipped_plugins siblings
            single_bookings sold_items sold_terms source staff staff_changes staff_moves staging start steps stored
            sums survey target tax_rates ticket_limits ticket_origins timed_work timetable titles token totals totp
            transaction transfer_reversals turns tx types undo undoing unpurged used_codes used_value values verify
            view_types views visit word_masker wording words wrapping]],
        ["base.formats"] = [[amount day decimal_mark months signs]],
        ["base.former_names"] = [[]],
        ["base.git_lfs"] = [[HINT is_pointer]],
        ["base.health"] = [[STATUSES need_checks row run]],
        ["base.host"] = [[]],
        ["base.image_size"] = [[jpeg png webp]],
        ["base.inspect"] = [[]],
        ["base.installed_rocks"] = [[find]],
        ["base.kept_lines"] = [[new]],
        ["base.labels"] = [[catalog declare english fill is_added language languages say translations]],
        ["base.languages.plural_forms"] = [[read]],
        ["base.languages.po"] = [[read write]],
        ["base.languages.translation"] = [[read write]],
        ["base.line_sources"] = [[is_from_staff of_staff]],
        ["base.lua_source"] = [[KEYWORDS is_name search tokens without_comments]],
        ["base.payment_methods"] = [[ORDINARY SPECIAL of]],
        ["base.pdf_steps"] = [[BOX IMAGE LANGUAGE PAGE PARAGRAPHS RTL_TEXT TEXT TITLE has_glyphs language read_line
            run step]],
        ["base.recovery_key"] = [[id_of master_key new]],
        ["base.request_words"] = [[COLUMNS COMMON_OPTIONS FLAG WITH_VALUE arguments_of at_cursor match may_write read
            split_option swallowed swallowed_option values without]],
        ["base.s3"] = [[open paced patient sign]],
        ["base.shapes"] = [[accept boolean callback currency expect fail int integer list list_fault map need of
            one_of or_false problem record required suggestion unknown_key utf8 where whole]],
        ["base.shared_libraries"] = [[FILE GIT_FOLDER REQUIRE entries find git_name leaves may_be_needed open
            path_from path_in]],
        ["base.shell_word"] = [[]],
        ["base.source_tree"] = [[]],
        ["base.stored_words"] = [[read]],
        ["base.tables.calculations"] = [[apply check collect operations plan]],
        ["base.tables.code_pages"] = [[NAMES decode guess]],
        ["base.tables.collection"] = [[collect drop_footer]],
        ["base.tables.consequences"] = [[money of sentences time]],
        ["base.tables.control_totals"] = [[NO_CURRENCY describe differences of]],
        ["base.tables.conversion"] = [[apply_overrides chosen_value conventions_of convert is_signed list_names
            needless_values]],
        ["base.tables.currencies"] = [[stated]],
        ["base.tables.delimited"] = [[EXPORTED STRICT TYPED declared most_frequent rows]],
        ["base.tables.doubts"] = [[check partial_codes repeated_total unclear_price]],
        ["base.tables.fields"] = [[IS_NULL fits is_code is_date is_empty is_figure is_seats key meaning
            meaning_with_subject read resolve truth]],
        ["base.tables.grid"] = [[rows separators trim]],
        ["base.tables.groups"] = [[assign list parse]],
        ["base.tables.headings"] = [[EXACT PARTIAL QUALIFIED direction flag is_known match mentions parse ranks tells]],
        ["base.tables.importer"] = [[command run]],
        ["base.tables.layout"] = [[assign code_variety column doubtful_start find fit fitting heads_figures is_name
            lasting_word matches name number widen word]],
        ["base.tables.lists"] = [[choose_part has_several_lists]],
        ["base.tables.open_fields"] = [[find]],
        ["base.tables.options"] = [[TEXTS choices]],
        ["base.tables.overruled"] = [[check]],
        ["base.tables.people"] = [[disown_numbers settle]],
        ["base.tables.questions"] = [[ask_about_contents ask_about_file ask_about_price ask_about_unused
            ask_for_column ask_if_contradicted findings_of review_doubts stated_currency]],
        ["base.tables.reader"] = [[describe read refuse]],
        ["base.tables.record"] = [[DISTINCT_MAX LISTED_MAX SHOWN_CELLS add_problem ask leave_out meanings_of
            note_problem problem_text shell_word shortened]],
        ["base.tables.refusals"] = [[raise translated]],
        ["base.tables.row_kinds"] = [[find referring]],
        ["base.tables.sections"] = [[number_of sheet_of split]],
        ["base.tables.source"] = [[open sheets]],
        ["base.tables.structure"] = [[gap_test settle]],
        ["base.tables.texts"] = [[]],
        ["base.tables.vocabulary"] = [[ABILITIES ASIDES BUYERS CENTS CONSENTS COUNTED ENDED_STEMS FIELDS FLAGS
            GENDERS HARMLESS NEGATIONS NEUTRAL NO NOT_CODES NUMBERED PARTS PEOPLE SCANNED TOTALS VALID_HEADINGS
            WHOLE_FLAGS YES]],
        ["base.tar"] = [[entries is_tar pack]],
        ["base.time_zone"] = [[add_days check format named offset parse read resolve split utc venue]],
        ["base.tzdata"] = [[check offset parse rules utc]],
        ["base.windows_1252"] = [[]],
        ["base.x509"] = [[new_key public_key raw_signature read request]],
        ["base.zip"] = [[entries unpack]],
        ["base.zone_rules"] = [[AEST-10 AST4 AWST-8 CAT-2 CET-1 CST-8 CST6 ChST-10 EAT-3 EET-2 EST5 GMT0 HKT-8 HST10
            JST-9 KST-9 MSK-3 MST7 PKT-5 PST-8 SAST-2 SST11 UTC0 WAT-1 WIB-7 WIT-9 WITA-8]],
        ["console.lua_help"] = [[]],
        ["engine.active_plugins"] = [[add_rules announce announce_restored commands hooks listeners needs_no_order
            providers questions refund_hooks_without_order run_call_off_hooks run_reschedule_hooks run_restore_hooks
            run_unwait_hooks seat_rules set_hooks shop wrappers]],
        ["engine.addresses"] = [[is_in remove remove_from_text]],
        ["engine.admissions"] = [[follow follow_split key places_of read split write]],
        ["engine.alternatives"] = [[area find near]],
        ["engine.answers"] = [[by_place check key_of of_order on_take require_all save update]],
        ["engine.asks"] = [[complete events_to_evaluate for_event for_place for_price for_ticket spans_events]],
        ["engine.audit"] = [[ENTRIES_MAX KINDS is_cursor page record]],
        ["engine.budget"] = [[from_now is_spent part]],
        ["engine.bundle"] = [[declared_version run stub_errors]],
        ["engine.calendar"] = [[date days month_days parse]],
        ["engine.capabilities"] = [[HINT NEWEST_VERSION has lack need]],
        ["engine.charges"] = [[MOST count describe made_from order_total origin prepare read total]],
        ["engine.charges_by_event"] = [[function_of wrap]],
        ["engine.cjson"] = [[_NAME _VERSION decode decode_invalid_numbers decode_max_depth encode
            encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision encode_sparse_array
            new null]],
        ["engine.cjson.safe"] = [[_NAME _VERSION decode decode_invalid_numbers decode_max_depth encode
            encode_invalid_numbers encode_keep_buffer encode_max_depth encode_number_precision encode_sparse_array
            new null]],
        ["engine.code_data"] = [[BYTES_MAX PERCENT PREFIX add_used are_accepted currency declared derived describe
            find find_typed generate gift_card has has_chargeback last_characters need_acceptance normalize put read
            remove replace set set_currency status used]],
        ["engine.code_uses"] = [[begin_gift begin_paid_hold book_paid_hold discounts discounts_before end_reservation
            install is_paid_hold new_use of reserve restore retire take_late usable with_cards_last]],
        ["engine.codecs"] = [[any_next ascii_domain columns count crc32 crypto date distance duration error_codes
            fold gunzip gzip has_field inflate nfc normal_email qr text xml]],
        ["engine.contact"] = [[is_email is_language is_name normalize]],
        ["engine.counter"] = [[check_quote check_total contact_of settle_difference unblock]],
        ["engine.csv_syntax"] = [[cell unprotect]],
        ["engine.currencies"] = [[ADP BEF BHD BIF BYB BYR CLF CLP DJF ESP GNF GRD IQD ISK ITL JOD JPY KMF KRW KWD LUF
            LYD MGF OMR PTE PYG ROL RWF TND TPE TRL UGX UYI UYW VND VUV XAF XAG XAU XBA XBB XBC XBD XDR XFO XFU XOF
            XPD XPF XPT XSU XTS XUA XXX]],
        ["engine.date_patterns"] = [[day starts time]],
        ["engine.dates"] = [[new]],
        ["engine.debug_query"] = [[answer]],
        ["engine.did_you_mean"] = [[hint nearest]],
        ["engine.erasure_scan"] = [[revisit step visit]],
        ["engine.erasures"] = [[anonymous_id hash is_applied limit_purge_delay list purge_if_due record
            record_customer request_purge schedule_purge]],
        ["engine.event_features"] = [[all each first list]],
        ["engine.event_keys"] = [[each_id]],
        ["engine.event_prices"] = [[charges describe is_staff range tickets]],
        ["engine.event_times"] = [[ends_at is_over last_sale_at length_ms]],
        ["engine.former_names"] = [[]],
        ["engine.gift_cards"] = [[count_refund follow has_paid of pay pay_again refund return_excess]],
        ["engine.guest_bounds"] = [[check exempt]],
        ["engine.guest_clocks"] = [[add_used_up_seats is_seat_used_up update]],
        ["engine.guest_records"] = [[add_order card_key changes_key is_counted is_held key places_of read_clock sweep]],
        ["engine.guest_runner"] = [[forms run]],
        ["engine.guest_share"] = [[before enforce]],
        ["engine.guests"] = [[forms run]],
        ["engine.hook_list"] = [[SCOPES with_scope]],
        ["engine.house_seats"] = [[block_again block_places blocked_places can_keep keep keep_at_new_dates of prune
            release release_due release_scheduled reschedule set_for_production split unblock_places]],
        ["engine.inspect"] = [[]],
        ["engine.invoicing"] = [[find is_on_account]],
        ["engine.job_attempt"] = [[]],
        ["engine.kept_rules"] = [[amending broken changing enforce events_of finish list_broken messages record waive]],
        ["engine.key_sweep"] = [[continue]],
        ["engine.module_loader"] = [[new]],
        ["engine.named_places"] = [[add_warnings code_categories inherit of_rule]],
        ["engine.named_tickets"] = [[any follow position reporting]],
        ["engine.order_features"] = [[attempts begin_correction begin_paid_booking card_paid cards codes end_deposit
            follow_deposit follow_offer follow_payment follow_start has_paid hint ignores_own_confirm items
            keep_terms kept_value lua makes_refunds masked_text refilled_value unused_comp update_lock usable_codes]],
        ["engine.order_helpers"] = [[AS_QUOTED FORGET_EMAIL LIST_MAX OVERRIDE areas_for check_deadline drop_keys
            each_event hold_ttl list merge merge_text metadata_of need_live never_late object_text or_null party
            productions take_first ticket_answers with with_added with_types without words]],
        ["engine.overrides"] = [[skips wrap]],
        ["engine.party_search"] = [[best find]],
        ["engine.payment_attempts"] = [[add book_paid close delete discard dispute find find_reference finished_event
            follow_event follow_money is_missing is_retired list note_payment origin save save_details schedule_sweep
            sweep_key update_lock update_locks]],
        ["engine.pictures"] = [[data_url delete path set_public store]],
        ["engine.place_key"] = [[]],
        ["engine.plan.columns"] = [[HEADER_LINES find_header of_header of_mapping of_roles parse_option ruler_number]],
        ["engine.plan.csv"] = [[SEPARATORS read]],
        ["engine.plan.forms"] = [[is_list read_list read_text read_workbook]],
        ["engine.plan.grid"] = [[detect has_seat_ranges infer reader]],
        ["engine.plan.labels"] = [[give]],
        ["engine.plan.own_json"] = [[read]],
        ["engine.plan.physical_order"] = [[arrange]],
        ["engine.plan.pretix"] = [[read]],
        ["engine.plan.range_list"] = [[read]],
        ["engine.plan.report"] = [[SEATS_MAX list new quote reject too_big unprefixed where]],
        ["engine.plan.rows"] = [[new]],
        ["engine.plan.seat_numbers"] = [[count is_price item numbers plain_number read row_range scan tokenize]],
        ["engine.plan.seatsio"] = [[is_report read]],
        ["engine.plan.sheet"] = [[read]],
        ["engine.plan.table_lines"] = [[check_cell check_name prepare]],
        ["engine.plan.warnings"] = [[drop_bad_aliases note]],
        ["engine.plan.words"] = [[AND LETTER ROW SCREEN SEAT classify clean fold is_date is_error is_row_name key
            memo normalize set total_of trim]],
        ["engine.plan.workbook"] = [[CELLS_MAX read]],
        ["engine.plan.write"] = [[csv full ranges]],
        ["engine.plan.zip"] = [[UNPACKED_BYTES_MAX damaged open]],
        ["engine.plugin"] = [[NAME_BYTES_MAX copy define is_name load]],
        ["engine.plugin_extensions"] = [[add_methods checks grants libraries permits refuse run sections]],
        ["engine.plugin_grants"] = [[KINDS activate first functions has_early_access has_type is_open_early names
            opens_for prepare read types]],
        ["engine.plugin_methods"] = [[declared granted implied of_features own]],
        ["engine.plugin_page"] = [[complete]],
        ["engine.plugin_routes"] = [[match read_routes read_timers]],
        ["engine.plugin_runner"] = [[add_rules announce begin completed_manifests finish inspect is_running load
            load_disabled migrations_of native providers questions replace_broken run_reschedule_hooks
            run_unwait_hooks runs_wrappers seat_rules shop]],
        ["engine.plugin_settings"] = [[assign fault find resolve schema]],
        ["engine.plugin_sharing"] = [[check]],
        ["engine.plugin_shop"] = [[item_forms list read]],
        ["engine.policy"] = [[HOOKS deny duration features list_fault makers policy prepend rule specs ticket_types
            wrong_denial wrong_members]],
        ["engine.previous_release"] = [[capability_of_shipped check_plugin check_policy is_released_copy
            is_unmarked_copy refuse too_new_in_files too_new_in_plugin too_new_in_policy]],
        ["engine.price_list_format"] = [[describe read read_own]],
        ["engine.price_lists"] = [[CHANNELS PREFIX RULESET SOURCE charges charges_of find_type get id_of_event
            is_staff new_charges of_event price problem set shared_of_event shares_charges ticket_price
            unpriced_categories]],
        ["engine.price_warnings"] = [[of_charges of_policy quotas rulesets_of unmarked_charges unpriced_quotas zones]],
        ["engine.print_line"] = [[format]],
        ["engine.productions"] = [[DATES_MAX check_attributes delete each ends_at events get has_dates is_over latest
            link of_event of_sale save set_text shared_of_event text using_price_list]],
        ["engine.programme"] = [[date_describer describe may_see need]],
        ["engine.questions"] = [[LABEL any expected is_label of read]],
        ["engine.quoted_price"] = [[check defer]],
        ["engine.quotes"] = [[check]],
        ["engine.releases.check"] = [[of]],
        ["engine.releases.check_0_5"] = [[SHIPPED in_files in_plugin in_policy]],
        ["engine.releases.check_0_6"] = [[SHIPPED in_files in_plugin in_policy]],
        ["engine.releases.check_0_7"] = [[SHIPPED in_files in_plugin in_policy]],
        ["engine.releases.files"] = [[]],
        ["engine.releases.names_0_5"] = [[capabilities commands declarations declared_methods libraries modules
            plugin_methods policy_methods shipped version]],
        ["engine.releases.names_0_6"] = [[capabilities commands declarations declared_methods libraries modules
            plugin_methods policy_methods shipped version]],
        ["engine.releases.names_0_7"] = [[capabilities commands declarations declared_methods libraries modules
            plugin_methods policy_methods shipped version]],
        ["engine.releases.older_plugins"] = [[]],
        ["engine.removed_events"] = [[STEP_JOBS WAIT_MS WINDOW_MS add_jobs add_list attributes await_undo
            before_removing begin begin_cancellation begin_removal check_finished delete delete_expired get
            jobs_held_until list of_order order_part own_record put put_back put_order_part release restorable_until
            take_part unfinished waiting_for]],
        ["engine.retention"] = [[set_back tick]],
        ["engine.retyped"] = [[rejection variant]],
        ["engine.room.data"] = [[begin_pass each_due end_pass entry_key find forget ids list load pass_key prefix
            remove resume save save_list save_visitor seed suspend visitor visitor_key]],
        ["engine.room.draw"] = [[append commitment normalize_token position read_token token_text]],
        ["engine.room.flow"] = [[advance claim draw_of finish is_drawn per_minute set_back stock tick]],
        ["engine.room.install"] = [[OPENS install of_staff read]],
        ["engine.room.report"] = [[list status]],
        ["engine.room.verify"] = [[verify]],
        ["engine.room.visit"] = [[again join place settings token]],
        ["engine.rule_runner"] = [[alternative any_allows as_before as_rule ask_for_place begin_rule broken charges
            complete conclude enforce_as_new filter has_rules judge limited_call notes order_total price_ask
            protected_call rules_for skips ticket_ask where without_holds without_order]],
        ["engine.sale_dates"] = [[accepts_codes availability check_guest closes_at is_box_office rule state]],
        ["engine.sale_periods"] = [[is_box_office local_time periods]],
        ["engine.scans"] = [[entries find find_at_door find_old places write]],
        ["engine.seating_plan"] = [[SEATS_MAX parse read]],
        ["engine.settlement"] = [[rejection_of settle]],
        ["engine.shared_values"] = [[attributes get]],
        ["engine.shortcuts"] = [[allows]],
        ["engine.staff"] = [[ROLES created_by has_role is_requirement may_manage may_use nearest_level require_role
            role_for]],
        ["engine.stages"] = [[as_sold for_rules of_event sold]],
        ["engine.stand_ins"] = [[ABSENT FUNCTIONS LIBRARIES new stub_errors]],
        ["engine.stored_data"] = [[find forget own with]],
        ["engine.suggestions"] = [[add]],
        ["engine.ticket_answers"] = [[follow read]],
        ["engine.ticket_prices"] = [[is_free list set total]],
        ["engine.time_zone"] = [[add_days check format named offset parse read resolve split utc venue]],
        ["engine.timed_work"] = [[load set_back]],
        ["engine.typed_codes"] = [[has normalize]],
        ["engine.tzdata"] = [[check offset parse rules utc]],
        ["engine.waiting_list"] = [[clear find fits forget join key_at leave list place serve served_with set_network
            why_passed_over]],
        ["engine.wheelchair_spaces"] = [[are_unwanted needed ticket_type type_of_rule]],
        ["engine.wrappers"] = [[apply blame_response check conflict decoded_if_wrapped list names native read
            request_fields uncovered unknown where with_fields]],
        ["engine.zone_rules"] = [[AEST-10 AST4 AWST-8 CAT-2 CET-1 CST-8 CST6 ChST-10 EAT-3 EET-2 EST5 GMT0 HKT-8
            HST10 JST-9 KST-9 MSK-3 MST7 PKT-5 PST-8 SAST-2 SST11 UTC0 WAT-1 WIB-7 WIT-9 WITA-8]],
        ["features.access.audit"] = [[ENTRIES_MAX KINDS is_cursor page record]],
        ["features.access.console"] = [[commands]],
        ["features.access.erasure"] = [[api_key person]],
        ["features.access.logins"] = [[PEOPLE_MAX STEPS_USER end_all erasure_of login people person remove save
            set_back set_email set_login start user_of void_links with_email]],
        ["features.access.overrides"] = [[skips wrap]],
        ["features.access.policy"] = [[skips]],
        ["features.access.secrets"] = [[person]],
        ["features.access.staff"] = [[ROLES created_by has_role is_requirement may_manage may_use nearest_level
            require_role role_for]],
        ["features.access.stored"] = [[api_key audit audit_count login logins_of person]],
        ["features.access.timed_work"] = [[]],
        ["features.access.totp"] = [[SECRET_BYTES base32 code step_of uri]],
        ["features.access.types"] = [[]],
        ["features.alarms.config"] = [[order]],
        ["features.alarms.findings"] = [[GRACE_MINUTES sort update would_alarm]],
        ["features.alarms.letter"] = [[about test]],
        ["features.alarms.stored"] = [[alarm tested]],
        ["features.alarms.types"] = [[]],
        ["features.apply.applying"] = [[]],
        ["features.apply.booking_check"] = [[]],
        ["features.apply.description"] = [[FILE read]],
        ["features.apply.folders"] = [[]],
        ["features.apply.installation"] = [[]],
        ["features.apply.installation_parts"] = [[]],
        ["features.apply.last_apply"] = [[]],
        ["features.apply.plan"] = [[]],
        ["features.apply.stored"] = [[applied]],
        ["features.apply.target"] = [[]],
        ["features.apply.transaction"] = [[run state]],
        ["features.apply.types"] = [[]],
        ["features.assembly.start"] = [[run]],
        ["features.backups.backup_copy"] = [[]],
        ["features.backups.carry_over.features"] = [[all declare each first list]],
        ["features.backups.carry_over.groups"] = [[carry put_job put_keys refunded_entry]],
        ["features.backups.carry_over.money"] = [[continuing_orders copy_entries]],
        ["features.backups.carry_over.records"] = [[parse put used_twice]],
        ["features.backups.carry_over.versions"] = [[is_live keep_erased labels_at merge relabelled same same_sale
            with]],
        ["features.backups.config"] = [[order]],
        ["features.backups.console"] = [[commands]],
        ["features.backups.copy_archives"] = [[FOLDER objection]],
        ["features.backups.download"] = [[]],
        ["features.backups.histories"] = [[fork having of]],
        ["features.backups.history_choice"] = [[]],
        ["features.backups.offsite_download"] = [[]],
        ["features.backups.offsite_files"] = [[HEADER_BYTES REWRITES_MAX aside folder_of is_aside is_encrypted
            is_refusal key list new parse put_back_copies put_back_label spans stored_bytes]],
        ["features.backups.offsite_reader"] = [[choose passed_over read]],
        ["features.backups.recovery"] = [[]],
        ["features.backups.restored"] = [[CLOSED ROLLED_BACK TWICE is_put_back outcome set_conflicts set_outcome
            set_store_source source]],
        ["features.backups.restoring"] = [[]],
        ["features.backups.standing.judge"] = [[]],
        ["features.backups.standing.record"] = [[FILE STARTS_MAX are_starts begin declare from go_live]],
        ["features.backups.standing.verdict"] = [[]],
        ["features.backups.stored"] = [[closed done rolled_back source twice]],
        ["features.backups.types"] = [[]],
        ["features.bills.arguments"] = [[fee tax]],
        ["features.bills.console"] = [[commands]],
        ["features.bills.free_tickets"] = [[OPTION check_request confirm move waive waive_added]],
        ["features.bills.kept_money"] = [[fee_in fees fees_at revive_refund total waive waive_for_refund waive_refund
            waived_refunds]],
        ["features.bills.money_summary"] = [[add open_refunds]],
        ["features.bills.plugin"] = [[methods]],
        ["features.bills.season"] = [[laws moves views]],
        ["features.bills.staff_changes"] = [[command need_bills price_sale set_price source]],
        ["features.bills.staff_moves"] = [[apply apply_free begin correct replace replace_named words]],
        ["features.bills.stored"] = [[declared_rate]],
        ["features.bills.sums"] = [[receipt taxes tickets tickets_with_parts total]],
        ["features.bills.tax_rates"] = [[key of_percent]],
        ["features.bills.ticket_origins"] = [[are_needed begin_correction begin_retyping find has_lapsing_line]],
        ["features.bills.types"] = [[LINE_FIELDS]],
        ["features.box_office.arguments"] = [[goods]],
        ["features.box_office.basket"] = [[GOODS hold prepare]],
        ["features.box_office.broken_seats"] = [[REASON block_at_new_dates clear of_chart set]],
        ["features.box_office.console"] = [[commands text]],
        ["features.box_office.counter"] = [[check_quote check_total contact_of settle_difference unblock]],
        ["features.box_office.goods"] = [[add list order_of parse read]],
        ["features.box_office.guest_lines"] = [[read refuse_more_than]],
        ["features.box_office.guest_tickets"] = [[add find remove]],
        ["features.box_office.listed_guests"] = [[add compare find_tickets has_address_of has_changed is_repeated
            mark_namesakes]],
        ["features.box_office.overrides"] = [[skips wrap]],
        ["features.box_office.party_search"] = [[best find]],
        ["features.box_office.plugin"] = [[define prepare sections]],
        ["features.box_office.policy"] = [[complete_ruleset]],
        ["features.box_office.season"] = [[moves needs occasions values]],
        ["features.box_office.siblings"] = [[]],
        ["features.box_office.stored"] = [[broken_seats listed_guest till]],
        ["features.box_office.types"] = [[]],
        ["features.cancellations.abandoned_deposits"] = [[refund]],
        ["features.cancellations.arguments"] = [[removed_event]],
        ["features.cancellations.belongings"] = [[bring_back drop set_aside]],
        ["features.cancellations.bringing_back"] = [[continue run]],
        ["features.cancellations.calling_off"] = [[continue run]],
        ["features.cancellations.cancelled_tickets"] = [[keeps_codes restore save]],
        ["features.cancellations.console"] = [[commands]],
        ["features.cancellations.event_orders"] = [[begin_removal call_off preview recorder refund_deposit restore
            watch_balance]],
        ["features.cancellations.holders"] = [[has_changed of]],
        ["features.cancellations.next_steps"] = [[TAKEOVER_MS expect take_over]],
        ["features.cancellations.order_steps"] = [[ORDERS_MAX settle visit]],
        ["features.cancellations.policy"] = [[former_members]],
        ["features.cancellations.removed_events"] = [[STEP_JOBS WAIT_MS WINDOW_MS add_jobs add_list attributes
            await_undo before_removing begin begin_cancellation begin_removal check_finished delete delete_expired
            get jobs_held_until list of_order order_part own_record put put_back put_order_part release
            restorable_until take_part unfinished waiting_for]],
        ["features.cancellations.season"] = [[moves needs undone_by]],
        ["features.cancellations.timed_work"] = [[]],
        ["features.cancellations.types"] = [[]],
        ["features.certificates.config"] = [[order]],
        ["features.certificates.profile"] = [[expand]],
        ["features.certificates.secrets"] = [[certificate]],
        ["features.certificates.stored"] = [[certificate plain_page]],
        ["features.certificates.types"] = [[]],
        ["features.charts.arguments"] = [[chart chart_or_plan levels plan]],
        ["features.charts.conversion"] = [[add convert front set_front]],
        ["features.charts.installation"] = [[]],
        ["features.charts.plan.columns"] = [[HEADER_LINES find_header of_header of_mapping of_roles parse_option
            ruler_number]],
        ["features.charts.plan.csv"] = [[SEPARATORS read]],
        ["features.charts.plan.forms"] = [[is_list read_list read_text read_workbook]],
        ["features.charts.plan.grid"] = [[detect has_seat_ranges infer reader]],
        ["features.charts.plan.labels"] = [[give]],
        ["features.charts.plan.own_json"] = [[read]],
        ["features.charts.plan.physical_order"] = [[arrange]],
        ["features.charts.plan.pretix"] = [[read]],
        ["features.charts.plan.range_list"] = [[read]],
        ["features.charts.plan.report"] = [[SEATS_MAX list new quote reject too_big unprefixed where]],
        ["features.charts.plan.rows"] = [[new]],
        ["features.charts.plan.seat_numbers"] = [[count is_price item numbers plain_number read row_range scan
            tokenize]],
        ["features.charts.plan.seatsio"] = [[is_report read]],
        ["features.charts.plan.sheet"] = [[read]],
        ["features.charts.plan.table_lines"] = [[check_cell check_name prepare]],
        ["features.charts.plan.warnings"] = [[drop_bad_aliases note]],
        ["features.charts.plan.words"] = [[AND LETTER ROW SCREEN SEAT classify clean fold is_date is_error
            is_row_name key memo normalize set total_of trim]],
        ["features.charts.plan.workbook"] = [[CELLS_MAX read]],
        ["features.charts.plan.write"] = [[csv full ranges]],
        ["features.charts.plan.zip"] = [[UNPACKED_BYTES_MAX damaged open]],
        ["features.charts.season"] = [[setup]],
        ["features.charts.seat_name"] = [[]],
        ["features.charts.seating_plan"] = [[SEATS_MAX parse read]],
        ["features.charts.stored"] = [[front levels]],
        ["features.charts.types"] = [[]],
        ["features.cluster.address_change"] = [[]],
        ["features.cluster.arguments"] = [[log_range new_node node]],
        ["features.cluster.console"] = [[commands]],
        ["features.cluster.types"] = [[]],
        ["features.code_uses.carried_orders"] = [[charge_cards_again put_uses update_card]],
        ["features.code_uses.carry_over"] = [[add_to_entry charge_again entry_copied group_put order_prefix payment
            reserved start_plan]],
        ["features.code_uses.code_uses"] = [[begin_gift begin_paid_hold book_paid_hold discounts discounts_before
            end_reservation install is_paid_hold new_use of reserve restore retire take_late usable with_cards_last]],
        ["features.code_uses.counters"] = [[add_sharing_orders count_tickets credit end_use end_uses parts_key retire
            save watch_credits]],
        ["features.code_uses.discounts"] = [[discounts discounts_before with_discounts]],
        ["features.code_uses.entered"] = [[name_of new_use planned_uses report_applied set_applied]],
        ["features.code_uses.erasure"] = [[forget]],
        ["features.code_uses.event"] = [[cancelling_order pay_again refunding_deposit reinstating wrap_move]],
        ["features.code_uses.gift_cards"] = [[count_refund follow has_paid of pay pay_again refund return_excess]],
        ["features.code_uses.givers"] = [[add copy forget orders retire]],
        ["features.code_uses.limits"] = [[RULE RULE_NAME begin_gift count_problem deny_withdrawn enforce
            event_problem has_discount_ended is_exceeded is_getting_gift usable]],
        ["features.code_uses.order"] = [[cards codes]],
        ["features.code_uses.policy"] = [[complete keys order]],
        ["features.code_uses.records"] = [[counted_tickets discount_of distinct_text filter find_use has_text
            is_exclusive is_live sum used_tickets uses_of]],
        ["features.code_uses.retirement"] = [[drop keep prepare]],
        ["features.code_uses.stored"] = [[given givers parts payment payments reserved uses]],
        ["features.code_uses.undoing"] = [[add_tickets check_added for_restore is_adding_to lift_reservation
            reserve_again restore]],
        ["features.codes.arguments"] = [[code code_list]],
        ["features.codes.carry_over"] = [[actions after_orders code finish_plan has_reported start_plan used]],
        ["features.codes.code_data"] = [[BYTES_MAX PERCENT PREFIX add_used are_accepted currency declared derived
            describe find find_typed generate gift_card has has_chargeback last_characters need_acceptance normalize
            put read remove replace set set_currency status used]],
        ["features.codes.code_uses"] = [[begin_gift begin_paid_hold book_paid_hold discounts discounts_before
            end_reservation install is_paid_hold new_use of reserve restore retire take_late usable with_cards_last]],
        ["features.codes.consequences"] = [[]],
        ["features.codes.console"] = [[commands is_code set_up_spec]],
        ["features.codes.erasure"] = [[alias]],
        ["features.codes.explorer"] = [[code_in_setup code_prefix policy_keys]],
        ["features.codes.gift_card_history"] = [[REMOVED at record]],
        ["features.codes.gift_cards"] = [[count_refund follow has_paid of pay pay_again refund return_excess]],
        ["features.codes.importers"] = [[]],
        ["features.codes.retirement"] = [[drop keep prepare]],
        ["features.codes.season"] = [[actions laws order setup tidying]],
        ["features.codes.stored"] = [[code currency history history_start removed used]],
        ["features.codes.types"] = [[]],
        ["features.erasures.carry_over"] = [[erased]],
        ["features.erasures.erasures"] = [[anonymous_id hash is_applied limit_purge_delay list purge_if_due record
            record_customer request_purge schedule_purge]],
        ["features.erasures.names_customer"] = [[]],
        ["features.erasures.stored"] = [[erased purge purge_due purge_time]],
        ["features.erasures.unpurged"] = [[]],
        ["features.erasures.word_masker"] = [[]],
        ["features.events.arguments"] = [[attribute_value attributes blocked_seat category event free_seat
            own_or_free_seat seat taken_seat]],
        ["features.events.console"] = [[commands]],
        ["features.events.event"] = [[rescheduled]],
        ["features.events.house_seats"] = [[block_again block_places blocked_places can_keep keep keep_at_new_dates
            of prune release release_due release_scheduled reschedule set_for_production split unblock_places]],
        ["features.events.sale_dates"] = [[accepts_codes availability check_guest closes_at is_box_office rule state]],
        ["features.events.season"] = [[]],
        ["features.events.stored"] = [[house house_due house_run house_sweep]],
        ["features.events.timed_work"] = [[]],
        ["features.events.types"] = [[]],
        ["features.export.console"] = [[commands]],
        ["features.export.console_copy"] = [[]],
        ["features.export.exporter"] = [[]],
        ["features.export.features"] = [[all each first list]],
        ["features.export.native_types"] = [[]],
        ["features.export.query"] = [[]],
        ["features.export.record_fields"] = [[chooser]],
        ["features.export.rows"] = [[]],
        ["features.export.schema"] = [[]],
        ["features.export.script_queries"] = [[]],
        ["features.guests.answers"] = [[by_place check key_of of_order on_take require_all save update]],
        ["features.guests.changes"] = [[before count_card_payment enforce]],
        ["features.guests.clocks"] = [[add_used_up_seats is_seat_used_up update]],
        ["features.guests.contact"] = [[is_email is_language is_name normalize]],
        ["features.guests.item_share"] = [[claim count_of]],
        ["features.guests.order"] = [[follow_offer]],
        ["features.guests.questions"] = [[LABEL any expected is_label of read]],
        ["features.guests.records"] = [[add_order card_key changes_key is_counted is_held key places_of read_clock
            sweep]],
        ["features.guests.requests"] = [[forms run]],
        ["features.guests.seat_maps"] = [[complete]],
        ["features.guests.share"] = [[before enforce]],
        ["features.guests.stored"] = [[changes records]],
        ["features.guests.ticket_answers"] = [[follow read]],
        ["features.guests.timed_work"] = [[]],
        ["features.guests.types"] = [[]],
        ["features.halls.arguments"] = [[hall hall_name]],
        ["features.halls.carry_over"] = [[put_chart]],
        ["features.halls.change"] = [[apply prepare propose]],
        ["features.halls.event"] = [[added changed chart_removed recreated warn]],
        ["features.halls.halls"] = [[CHARTS_MAX all continue follow follow_quietly name need_chart need_prices set
            shown_name]],
        ["features.halls.notices"] = [[begin continue]],
        ["features.halls.overlaps"] = [[notes of planned_rows rows]],
        ["features.halls.season"] = [[moves occasions order setup]],
        ["features.halls.seat_proposal"] = [[compute]],
        ["features.halls.seating"] = [[areas seats]],
        ["features.halls.stored"] = [[change hall renaming]],
        ["features.halls.timed_work"] = [[]],
        ["features.halls.types"] = [[]],
        ["features.imports.bookings_list"] = [[entries fields name options title unit]],
        ["features.imports.carry_over"] = [[actions before_orders has_reported imported start_plan]],
        ["features.imports.consequences"] = [[card name of]],
        ["features.imports.console"] = [[commands]],
        ["features.imports.event"] = [[cancelling_order drop_records restoring_order]],
        ["features.imports.gift_cards"] = [[exchange exchanged writer]],
        ["features.imports.gift_cards_list"] = [[describe entries fields name title unit]],
        ["features.imports.importers"] = [[]],
        ["features.imports.likeness"] = [[]],
        ["features.imports.marks"] = [[after_cancelling after_restoring before_cancelling is_untouched of]],
        ["features.imports.matching"] = [[differences hash scope_of]],
        ["features.imports.orders"] = [[book importing refuse remove state terms_for]],
        ["features.imports.places"] = [[find index]],
        ["features.imports.plugin"] = [[methods permits]],
        ["features.imports.records"] = [[clear find prefix]],
        ["features.imports.retirement"] = [[clear]],
        ["features.imports.runs"] = [[importer undo]],
        ["features.imports.sales"] = [[add_tickets add_voids amount barcodes events finish guessable identify
            is_other_person name share sort time]],
        ["features.imports.season"] = [[left_out moves needs]],
        ["features.imports.single_bookings"] = [[clear key unrecorded]],
        ["features.imports.steps"] = [[run take_back_again]],
        ["features.imports.stored"] = [[import imported restored]],
        ["features.imports.types"] = [[]],
        ["features.imports.words"] = [[text]],
        ["features.items.arguments"] = [[item item_choice item_definition order_item package package_definition]],
        ["features.items.cancelled_cards"] = [[billed follow lower_debt refilled undo watch]],
        ["features.items.carry_over"] = [[sold_cards]],
        ["features.items.catalogue"] = [[describe ids need parse quote remove set]],
        ["features.items.console"] = [[commands]],
        ["features.items.event"] = [[all_seatless_orders removing seatless_orders]],
        ["features.items.explorer"] = [[card_of]],
        ["features.items.free_cards"] = [[follow]],
        ["features.items.kept_credits"] = [[charge_again find watch]],
        ["features.items.order"] = [[begin_correction hint items]],
        ["features.items.package_prices"] = [[begin follow_move]],
        ["features.items.packages"] = [[ID_BYTES_MAX PREFIX events get price read seat_words]],
        ["features.items.policy"] = [[complete complete_ruleset]],
        ["features.items.retirement"] = [[drop keep keep_event prepare]],
        ["features.items.season"] = [[laws moves order setup values views]],
        ["features.items.sold_items"] = [[add_code all_orders_at at cards drop_index follow follow_credit in_use
            note_hold orders_at spent take_back unissued watch_waiting]],
        ["features.items.stored"] = [[at_event item package sold_cards]],
        ["features.items.types"] = [[]],
        ["features.items.used_codes"] = [[billed count credit keep list terms]],
        ["features.items.used_value"] = [[begin]],
        ["features.jobs.arguments"] = [[job webhook]],
        ["features.jobs.attempt"] = [[]],
        ["features.jobs.config"] = [[order]],
        ["features.jobs.console"] = [[commands]],
        ["features.jobs.keyed_jobs"] = [[]],
        ["features.jobs.schedules"] = [[advance data_for_now finish note_success]],
        ["features.jobs.stored"] = [[job pause queues schedule]],
        ["features.jobs.timetable"] = [[nearest read read_daily shortened]],
        ["features.jobs.types"] = [[]],
        ["features.languages.arguments"] = [[language]],
        ["features.languages.installation"] = [[annotation keys order plan pull]],
        ["features.languages.reading"] = [[compile read sources]],
        ["features.languages.stored"] = [[list words]],
        ["features.languages.types"] = [[]],
        ["features.online_payments.arguments"] = [[payment provider]],
        ["features.online_payments.attempt_expiry"] = [[is_recent sweep]],
        ["features.online_payments.attempt_format"] = [[pack unpack]],
        ["features.online_payments.attempt_index"] = [[candidates set]],
        ["features.online_payments.attempts"] = [[add book_paid close delete discard dispute find find_reference
            finished_event follow_event follow_money is_missing is_retired list note_payment origin save save_details
            schedule_sweep sweep_key update_lock update_locks]],
        ["features.online_payments.bank_codes"] = [[is_bic is_iban references_in]],
        ["features.online_payments.carry_over"] = [[add_to_order ask_providers attempt order_put refund_job]],
        ["features.online_payments.checkout_failures"] = [[add clear line_of]],
        ["features.online_payments.checkout_rules"] = [[NO_ORDER details holds progress refusal_of_attempt
            refusal_of_orders reusable]],
        ["features.online_payments.confirmation"] = [[book is_replaced need_possible paid_since quote]],
        ["features.online_payments.console"] = [[commands]],
        ["features.online_payments.event"] = [[accept_late_payments end_payments reopen_payments]],
        ["features.online_payments.importers"] = [[]],
        ["features.online_payments.instalments"] = [[add follow_payment of pay resume totals]],
        ["features.online_payments.invoice_transfers"] = [[add row]],
        ["features.online_payments.late_refund"] = [[]],
        ["features.online_payments.order"] = [[attempts follow_payment hint]],
        ["features.online_payments.plugin"] = [[can_be_booked grants methods]],
        ["features.online_payments.polls"] = [[job start stop]],
        ["features.online_payments.provider.account"] = [[ask_again check mark]],
        ["features.online_payments.provider.budget"] = [[BUYER_WITHIN_MS WEBHOOK_WITHIN_MS admits admits_question
            for_checkout for_question is_busy patient]],
        ["features.online_payments.provider.checkout"] = [[routes]],
        ["features.online_payments.provider.limits"] = [[assume_limit learn_checkouts learn_questions note per_second
            try]],
        ["features.online_payments.provider.lost"] = [[order_of_refund refund refunded refunded_booking]],
        ["features.online_payments.provider.mode"] = [[is_left_over is_published_test is_test publish]],
        ["features.online_payments.provider.pacing"] = [[RETRIES_MS_MAX poll_delay retry_pause send was_forbidden
            with_rules]],
        ["features.online_payments.provider.rate_headers"] = [[pause_ms policy]],
        ["features.online_payments.provider.reconcile"] = [[command with_watch]],
        ["features.online_payments.provider.refunds"] = [[hook job]],
        ["features.online_payments.provider.returns"] = [[attempt_of awaits_dispute chargebacks_of command list
            provider_reference record record_all sum watch_dispute]],
        ["features.online_payments.provider.sent_refunds"] = [[check claim left release]],
        ["features.online_payments.provider.steps"] = [[await_question can_requeue fail progress rate start]],
        ["features.online_payments.provider.sync"] = [[attempt attempt_and_returns follow_expiry job settle
            start_polling timer]],
        ["features.online_payments.retirement"] = [[drop keep keep_event prepare rank]],
        ["features.online_payments.season"] = [[moves needs shipped values]],
        ["features.online_payments.settlement"] = [[rejection_of settle]],
        ["features.online_payments.statement.camt"] = [[read]],
        ["features.online_payments.statement.csv"] = [[KIND UNBALANCED fields finish read]],
        ["features.online_payments.statement.formats"] = [[fields finish lax parse raw rows_max]],
        ["features.online_payments.statement.limits"] = [[FILE_BYTES LINES exceeded]],
        ["features.online_payments.statement.matching"] = [[match match_lines read]],
        ["features.online_payments.statement.mt940"] = [[is_format read]],
        ["features.online_payments.statement.ofx"] = [[is_format read]],
        ["features.online_payments.statement.pairing"] = [[mark]],
        ["features.online_payments.statement.texts"] = [[]],
        ["features.online_payments.stored"] = [[attempt checkout_failures disputed index missing of_order open
            reference sweep test turns unmatched unpaid]],
        ["features.online_payments.timed_work"] = [[]],
        ["features.online_payments.transfer_reversals"] = [[add credits credits_of_attempt debits debtors describe]],
        ["features.online_payments.turns"] = [[NEAR_MS WAIT_MS_MAX give_back is_busy slow_down take take_question
            visitors_per_minute]],
        ["features.online_payments.types"] = [[]],
        ["features.orders.alternatives"] = [[area find near]],
        ["features.orders.arguments"] = [[answers code contact customer held_order live_order order own_or_free_seat
            quote seat]],
        ["features.orders.console"] = [[commands]],
        ["features.orders.deadlines"] = [[GRACE_MS follow_event follow_move]],
        ["features.orders.given_up"] = [[HOOKS of]],
        ["features.orders.imports"] = [[clear key unrecorded]],
        ["features.orders.order_views"] = [[shown]],
        ["features.orders.policy"] = [[complete_ruleset former_members order]],
        ["features.orders.retirement"] = [[drop]],
        ["features.orders.season"] = [[always moves order values]],
        ["features.orders.siblings"] = [[]],
        ["features.orders.stored"] = [[deadline given_up guest_key item_stock lost_places note]],
        ["features.orders.timed_work"] = [[]],
        ["features.orders.types"] = [[]],
        ["features.orders.wheelchair_spaces"] = [[are_unwanted needed ticket_type type_of_rule]],
        ["features.past.arguments"] = [[timeline_seat timeline_subject]],
        ["features.past.console"] = [[commands text]],
        ["features.past.lines"] = [[change read split]],
        ["features.past.season"] = [[left_out]],
        ["features.past.types"] = [[]],
        ["features.past.wording"] = [[change status subject time]],
        ["features.payments.arguments"] = [[method reference]],
        ["features.payments.attempt_expiry"] = [[is_recent sweep]],
        ["features.payments.attempt_format"] = [[pack unpack]],
        ["features.payments.attempt_index"] = [[candidates set]],
        ["features.payments.attempt_types"] = [[]],
        ["features.payments.attempts"] = [[add book_paid close delete discard dispute find find_reference
            finished_event follow_event follow_money is_missing is_retired list note_payment origin save save_details
            schedule_sweep sweep_key update_lock update_locks]],
        ["features.payments.bank_codes"] = [[is_bic is_iban references_in]],
        ["features.payments.carry_over"] = [[add_to_order ask_providers attempt order_put refund_job]],
        ["features.payments.checkout_failures"] = [[add clear line_of]],
        ["features.payments.checkout_rules"] = [[NO_ORDER details holds progress refusal_of_attempt refusal_of_orders
            reusable]],
        ["features.payments.comp_matching"] = [[apply_lines comps let_time_pass move new pay settle withdraw]],
        ["features.payments.comp_seats"] = [[new number]],
        ["features.payments.comp_undos"] = [[without_undone]],
        ["features.payments.comps"] = [[beside_cards unused]],
        ["features.payments.confirmation"] = [[book is_replaced need_possible paid_since quote]],
        ["features.payments.console"] = [[commands]],
        ["features.payments.deposits"] = [[add_methods is_any_open of_event set_refunded sum sweep]],
        ["features.payments.event"] = [[accept_late_payments end_payments reopen_payments]],
        ["features.payments.holders"] = [[balance_of_deleted change_of divide find]],
        ["features.payments.importers"] = [[]],
        ["features.payments.instalments"] = [[add follow_payment of pay resume totals]],
        ["features.payments.invoice_transfers"] = [[add row]],
        ["features.payments.kept_money"] = [[fee_in fees fees_at revive_refund total waive waive_for_refund
            waive_refund waived_refunds]],
        ["features.payments.late_refund"] = [[]],
        ["features.payments.methods"] = [[check check_payment is_refunded_by_hand]],
        ["features.payments.mistakes"] = [[is_correctable is_recorded_by_hand take_back]],
        ["features.payments.money_summary"] = [[add open_refunds]],
        ["features.payments.order"] = [[attempts follow_payment hint]],
        ["features.payments.own_confirm"] = [[confirm_and_pay confirm_sale is_used]],
        ["features.payments.plugin"] = [[can_be_booked grants methods]],
        ["features.payments.policy"] = [[complete]],
        ["features.payments.polls"] = [[job start stop]],
        ["features.payments.provider.account"] = [[ask_again check mark]],
        ["features.payments.provider.budget"] = [[BUYER_WITHIN_MS WEBHOOK_WITHIN_MS admits admits_question
            for_checkout for_question is_busy patient]],
        ["features.payments.provider.checkout"] = [[routes]],
        ["features.payments.provider.limits"] = [[assume_limit learn_checkouts learn_questions note per_second try]],
        ["features.payments.provider.lost"] = [[order_of_refund refund refunded refunded_booking]],
        ["features.payments.provider.mode"] = [[is_left_over is_published_test is_test publish]],
        ["features.payments.provider.pacing"] = [[RETRIES_MS_MAX poll_delay retry_pause send was_forbidden with_rules]],
        ["features.payments.provider.rate_headers"] = [[pause_ms policy]],
        ["features.payments.provider.reconcile"] = [[command with_watch]],
        ["features.payments.provider.refunds"] = [[hook job]],
        ["features.payments.provider.returns"] = [[attempt_of awaits_dispute chargebacks_of command list
            provider_reference record record_all sum watch_dispute]],
        ["features.payments.provider.sent_refunds"] = [[check claim left release]],
        ["features.payments.provider.steps"] = [[await_question can_requeue fail progress rate start]],
        ["features.payments.provider.sync"] = [[attempt attempt_and_returns follow_expiry job settle start_polling
            timer]],
        ["features.payments.retirement"] = [[drop keep keep_event prepare rank]],
        ["features.payments.season"] = [[actions always closing laws moves order values]],
        ["features.payments.season_comps"] = [[law]],
        ["features.payments.settlement"] = [[rejection_of settle]],
        ["features.payments.statement.camt"] = [[read]],
        ["features.payments.statement.csv"] = [[KIND UNBALANCED fields finish read]],
        ["features.payments.statement.encoding"] = [[]],
        ["features.payments.statement.formats"] = [[fields finish lax parse raw rows_max]],
        ["features.payments.statement.limits"] = [[FILE_BYTES LINES exceeded]],
        ["features.payments.statement.matching"] = [[match match_lines read]],
        ["features.payments.statement.mt940"] = [[is_format read]],
        ["features.payments.statement.ofx"] = [[is_format read]],
        ["features.payments.statement.pairing"] = [[mark]],
        ["features.payments.statement.texts"] = [[]],
        ["features.payments.stored"] = [[deposit deposit_sweep event_deposit]],
        ["features.payments.timed_work"] = [[]],
        ["features.payments.transfer_reversals"] = [[add credits credits_of_attempt debits debtors describe]],
        ["features.payments.turns"] = [[NEAR_MS WAIT_MS_MAX give_back is_busy slow_down take take_question
            visitors_per_minute]],
        ["features.payments.types"] = [[]],
        ["features.plugin_goods.methods"] = [[]],
        ["features.plugin_goods.plugin"] = [[checks grants libraries methods permits]],
        ["features.plugin_goods.policy"] = [[former_members]],
        ["features.plugin_pages.blocks"] = [[read]],
        ["features.plugin_pages.console"] = [[commands csv_lines text]],
        ["features.plugin_pages.offers"] = [[item_forms list read]],
        ["features.plugin_pages.page"] = [[complete]],
        ["features.plugin_pages.pickers"] = [[is_picker read]],
        ["features.plugin_pages.plugin"] = [[add_losses complete define install prepare sections]],
        ["features.plugin_pages.types"] = [[]],
        ["features.plugin_pages.views"] = [[TITLE collect is_title wrap]],
        ["features.plugins.arguments"] = [[plugin plugin_assignment plugin_setting plugin_source plugin_word]],
        ["features.plugins.blocks"] = [[read]],
        ["features.plugins.carry_over"] = [[data]],
        ["features.plugins.cluster_hooks"] = [[read]],
        ["features.plugins.config"] = [[order]],
        ["features.plugins.console"] = [[commands]],
        ["features.plugins.data_types"] = [[]],
        ["features.plugins.dependencies"] = [[order problem shared_names]],
        ["features.plugins.disabled"] = [[add_checks add_warnings forget_hook]],
        ["features.plugins.ended_holds"] = [[hook]],
        ["features.plugins.export"] = [[]],
        ["features.plugins.failed_hooks"] = [[JOB check owners retry retry_soon stand_in]],
        ["features.plugins.granting"] = [[delete_expired is_signed methods need_string new_signed read_options refuse]],
        ["features.plugins.grants"] = [[KINDS activate first functions has_early_access has_type is_open_early names
            opens_for prepare read types]],
        ["features.plugins.hold_records"] = [[account delete]],
        ["features.plugins.libraries"] = [[makers]],
        ["features.plugins.loader"] = [[NAME_BYTES_MAX copy define is_name load]],
        ["features.plugins.manifest"] = [[declared difference of]],
        ["features.plugins.methods"] = [[declared granted implied of_features own]],
        ["features.plugins.migration"] = [[begin head_start migrate_keys plain_keys restore_some status step]],
        ["features.plugins.migration_text"] = [[]],
        ["features.plugins.mistakes"] = [[CODES_ADVICE add_command_names add_lacks add_shared_names add_stranded
            add_undeclared add_unknown_commands add_unknown_wrapped are_errors are_unrelated callable_commands
            checked_settings codes_warning job_check skipped_price unaccepted_codes]],
        ["features.plugins.monitoring"] = [[active checks metrics prepare read_checks read_metrics]],
        ["features.plugins.page"] = [[complete]],
        ["features.plugins.page_files"] = [[]],
        ["features.plugins.permissions"] = [[list texts]],
        ["features.plugins.pickers"] = [[is_picker read]],
        ["features.plugins.preview"] = [[of]],
        ["features.plugins.quota"] = [[check for_user of set stored_bytes]],
        ["features.plugins.records"] = [[RESERVED add_about_order add_each await_keys delete_expired forget
            migrations open owner prefix set short_key]],
        ["features.plugins.released_runner"] = [[begin completed_manifests finish inspect is_running load
            load_disabled migrations_of native replace_broken runs_wrappers]],
        ["features.plugins.replaced"] = [[KEEP_DAYS close current delete_expired drop erase forget get has keep
            keep_overwritten keys note note_repair parse prefix start undone]],
        ["features.plugins.retirement"] = [[attached clear drop keep prepare rank]],
        ["features.plugins.routes"] = [[match read_routes read_timers]],
        ["features.plugins.runner"] = [[add_rules announce begin completed_manifests finish inspect is_running load
            load_disabled migrations_of native providers questions replace_broken run_reschedule_hooks
            run_unwait_hooks runs_wrappers seat_rules shop]],
        ["features.plugins.setting_text"] = [[]],
        ["features.plugins.settings"] = [[assign fault find resolve schema]],
        ["features.plugins.sharing"] = [[check]],
        ["features.plugins.shipped"] = [[hash is_outdated suits_all_nodes]],
        ["features.plugins.shop"] = [[item_forms list read]],
        ["features.plugins.stored"] = [[data files generation kept plugin quota replaced restored_at revision usage]],
        ["features.plugins.timed_work"] = [[]],
        ["features.plugins.tx"] = [[OUTSIDE active listener_owners new passed]],
        ["features.plugins.types"] = [[]],
        ["features.plugins.undo"] = [[begin changes step warning_about_left]],
        ["features.plugins.view_types"] = [[]],
        ["features.plugins.views"] = [[TITLE collect is_title wrap]],
        ["features.plugins.wrapping"] = [[prepare]],
        ["features.policies.adjustable_default"] = [[files schema]],
        ["features.policies.arguments"] = [[bundle key policy_assignment policy_setting]],
        ["features.policies.broken_bookings"] = [[]],
        ["features.policies.console"] = [[commands]],
        ["features.policies.is_internal_key"] = [[]],
        ["features.policies.setting_values"] = [[ARGS ASSIGNMENTS FILE UNSET applied applied_line are_inherited
            changed has_settings inherit unused]],
        ["features.policies.stored"] = [[origin]],
        ["features.policies.types"] = [[]],
        ["features.price_data.date_prices"] = [[clear exist get price set]],
        ["features.price_data.former_prices"] = [[before clear moment note]],
        ["features.price_data.order"] = [[keep_terms]],
        ["features.price_data.price_lists"] = [[CHANNELS PREFIX RULESET SOURCE charges charges_of find_type get
            id_of_event is_staff new_charges of_event price problem set shared_of_event shares_charges ticket_price
            unpriced_categories]],
        ["features.price_data.retirement"] = [[clear rank]],
        ["features.price_data.sold_terms"] = [[keep]],
        ["features.price_data.stored"] = [[date_prices former_prices price_list]],
        ["features.price_data.ticket_limits"] = [[has_ended is_limited left offer offers pool stages stages_key]],
        ["features.price_lists.arguments"] = [[category_tickets date_prices price_list price_list_definition]],
        ["features.price_lists.companions"] = [[alone rule]],
        ["features.price_lists.console"] = [[commands explore_option price_lists]],
        ["features.price_lists.format"] = [[describe read read_own]],
        ["features.price_lists.limit_rule"] = [[check code exempt name on]],
        ["features.price_lists.plugin"] = [[libraries]],
        ["features.price_lists.season"] = [[]],
        ["features.price_lists.types"] = [[]],
        ["features.prices.arguments"] = [[party ticket_type]],
        ["features.prices.charges"] = [[MOST count describe made_from order_total origin prepare read total]],
        ["features.prices.companions"] = [[alone rule]],
        ["features.prices.date_prices"] = [[clear exist get price set]],
        ["features.prices.declared_types"] = [[allows rule]],
        ["features.prices.event_prices"] = [[charges describe is_staff range tickets]],
        ["features.prices.former_prices"] = [[before clear moment note]],
        ["features.prices.order"] = [[keep_terms]],
        ["features.prices.policy"] = [[complete order]],
        ["features.prices.price_list_format"] = [[describe read read_own]],
        ["features.prices.price_lists"] = [[CHANNELS PREFIX RULESET SOURCE charges charges_of find_type get
            id_of_event is_staff new_charges of_event price problem set shared_of_event shares_charges ticket_price
            unpriced_categories]],
        ["features.prices.price_warnings"] = [[of_charges of_policy quotas rulesets_of unmarked_charges
            unpriced_quotas zones]],
        ["features.prices.retirement"] = [[clear rank]],
        ["features.prices.sold_terms"] = [[keep]],
        ["features.prices.stored"] = [[date_prices former_prices price_list]],
        ["features.prices.ticket_limits"] = [[has_ended is_limited left offer offers pool stages stages_key]],
        ["features.prices.types"] = [[]],
        ["features.privacy.addresses"] = [[is_in remove remove_from_text]],
        ["features.privacy.code_aliases"] = [[in_key in_order]],
        ["features.privacy.config"] = [[order]],
        ["features.privacy.console"] = [[commands]],
        ["features.privacy.contact_scan"] = [[step]],
        ["features.privacy.erasure_scan"] = [[revisit step visit]],
        ["features.privacy.erasures"] = [[anonymous_id hash is_applied limit_purge_delay list purge_if_due record
            record_customer request_purge schedule_purge]],
        ["features.privacy.retention"] = [[set_back tick]],
        ["features.privacy.season"] = [[laws]],
        ["features.privacy.stored"] = [[retention steps]],
        ["features.privacy.timed_work"] = [[]],
        ["features.privacy.types"] = [[]],
        ["features.productions.date_list"] = [[as_one_cell fields lax start_of]],
        ["features.productions.date_patterns"] = [[day starts time]],
        ["features.productions.event"] = [[changed check_change check_opening production production_dates
            production_id recreated removing]],
        ["features.productions.importers"] = [[]],
        ["features.productions.pictures"] = [[data_url delete path set_public store]],
        ["features.productions.previews"] = [[text]],
        ["features.productions.productions"] = [[DATES_MAX check_attributes delete each ends_at events get has_dates
            is_over latest link of_event of_sale save set_text shared_of_event text using_price_list]],
        ["features.productions.programme"] = [[date_describer describe may_see need]],
        ["features.productions.retirement"] = [[clear rank]],
        ["features.productions.sale_dates"] = [[accepts_codes availability check_guest closes_at is_box_office rule
            state]],
        ["features.productions.stored"] = [[date ended ends latest picture production text]],
        ["features.productions.titles"] = [[of search]],
        ["features.productions.types"] = [[]],
        ["features.programme.arguments"] = [[date_order production times_of_day weekdays]],
        ["features.programme.console"] = [[cancellation commands creates_event note_on_change order set_up_spec
            undo_command]],
        ["features.programme.explorer"] = [[sell_with_price_list]],
        ["features.programme.has_waiting_room"] = [[]],
        ["features.programme.policy"] = [[complete former_members keys rulesets]],
        ["features.programme.previews"] = [[text]],
        ["features.programme.programme"] = [[date_describer describe may_see need]],
        ["features.programme.season"] = [[always moves occasions order setup undone_by values]],
        ["features.purchases.parties"] = [[bookings join]],
        ["features.purchases.purchases"] = [[count_in is_paid of]],
        ["features.purchases.retirement"] = [[drop keep prepare]],
        ["features.purchases.stored"] = [[party ticket_holder]],
        ["features.removals.aside"] = [[bring_back drop each put]],
        ["features.removals.carry_over"] = [[part]],
        ["features.removals.removed_events"] = [[STEP_JOBS WAIT_MS WINDOW_MS add_jobs add_list attributes await_undo
            before_removing begin begin_cancellation begin_removal check_finished delete delete_expired get
            jobs_held_until list of_order order_part own_record put put_back put_order_part release restorable_until
            take_part unfinished waiting_for]],
        ["features.removals.stored"] = [[aside attributes call_off_due calling_off part removed sweep]],
        ["features.removals.timed_work"] = [[]],
        ["features.reports.amounts"] = [[journal liabilities sales takings tax]],
        ["features.reports.arguments"] = [[report_group rows]],
        ["features.reports.console"] = [[commands csv_rows text]],
        ["features.reports.season"] = [[actions closing laws order]],
        ["features.reports.types"] = [[]],
        ["features.retirement.console"] = [[commands]],
        ["features.retirement.export"] = [[]],
        ["features.retirement.groups"] = [[EVENT_LASTS attached drop examiner is_over is_recent lasting_events retire
            retire_event]],
        ["features.retirement.season"] = [[]],
        ["features.retirement.season_copy"] = [[]],
        ["features.retirement.season_file"] = [[]],
        ["features.retirement.steps"] = [[list plan step]],
        ["features.retirement.stored"] = [[copy_key event month retirement state sums]],
        ["features.retirement.totals"] = [[EVENT FIELDS MONTH NAMES STATE SUMS add_stored each_sums mark_test pack
            tally]],
        ["features.retirement.types"] = [[]],
        ["features.rules.arguments"] = [[rule ruleset]],
        ["features.rules.observations"] = [[record reset samples totals]],
        ["features.rules.policy"] = [[complete_ruleset order record]],
        ["features.rules.stored"] = [[observed sample]],
        ["features.rules.types"] = [[]],
        ["features.runs.changes"] = [[apply repeated]],
        ["features.runs.console"] = [[commands text]],
        ["features.runs.erasure"] = [[forget note]],
        ["features.runs.records"] = [[RECORDED_WRITES_MAX allocate check_owner expire finish get has_work_done
            last_of list need open_runs remove save shown warns_of_repeat work_of]],
        ["features.runs.season"] = [[left_out]],
        ["features.runs.stored"] = [[agreed changed count due head note roll_call run step subject unit value work]],
        ["features.runs.survey"] = [[of roll_call]],
        ["features.runs.timed_work"] = [[]],
        ["features.runs.types"] = [[]],
        ["features.runs.values"] = [[count]],
        ["features.schedule.console"] = [[commands]],
        ["features.schedule.event_list"] = [[page]],
        ["features.schedule.removal"] = [[again run take_over]],
        ["features.schedule.stored"] = [[removal_due]],
        ["features.schedule.timed_work"] = [[]],
        ["features.sessions.arguments"] = [[amount any bool command contents country currency cursor day email id
            internal month name object path percent phone task text time token topic url user zone]],
        ["features.sessions.command_outline"] = [[]],
        ["features.sessions.console"] = [[commands]],
        ["features.sessions.installation"] = [[annotation keys needs_node order plan]],
        ["features.sessions.listed_commands"] = [[]],
        ["features.sessions.nearest_command"] = [[]],
        ["features.sessions.stored"] = [[reload]],
        ["features.sessions.types"] = [[]],
        ["features.settings.arguments"] = [[site_assignment]],
        ["features.settings.catalog"] = [[GROUPS build by_group fault find host_of names purpose]],
        ["features.settings.console"] = [[commands]],
        ["features.settings.installation"] = [[annotation keys needs_node order plan pull]],
        ["features.settings.overlay"] = [[apply lacking_for_offsite]],
        ["features.settings.secrets"] = [[setting]],
        ["features.settings.stored"] = [[revision setting]],
        ["features.settings.types"] = [[]],
        ["features.setup.additions"] = [[all site text]],
        ["features.setup.cluster_calls"] = [[]],
        ["features.setup.console"] = [[commands]],
        ["features.setup.key_replacement"] = [[]],
        ["features.setup.machine"] = [[]],
        ["features.setup.network"] = [[check_port check_records host_name own_ip split]],
        ["features.setup.profile_text"] = [[behind_proxy for_copy for_machine for_trial_restore has_machine
            is_behind_proxy lacks_contacts new promoted without_contacts]],
        ["features.setup.promotion"] = [[]],
        ["features.setup.replace_file"] = [[]],
        ["features.setup.sealed"] = [[page replace]],
        ["features.setup.shell"] = [[]],
        ["features.setup.source"] = [[]],
        ["features.setup.staging"] = [[]],
        ["features.setup.steps"] = [[]],
        ["features.setup.stored"] = [[resealed]],
        ["features.setup.token"] = [[decode encode]],
        ["features.setup.types"] = [[]],
        ["features.sharing.archive"] = [[BYTES_MAX FILES_MAX check_size folders_with path_of printable project read
            refuse]],
        ["features.sharing.git"] = [[]],
        ["features.sharing.libraries"] = [[]],
        ["features.sharing.origin"] = [[COMMIT_OPTION OPTION check]],
        ["features.sharing.pack"] = [[write]],
        ["features.sharing.source"] = [[]],
        ["features.shop.carry_over"] = [[notice_queue plugin_key renumbered restored_subject]],
        ["features.shop.chosen_amounts"] = [[check]],
        ["features.shop.config"] = [[for_demo]],
        ["features.shop.console"] = [[commands help_examples help_types]],
        ["features.shop.explorer"] = [[]],
        ["features.shop.guest_runner"] = [[forms run]],
        ["features.shop.order"] = [[hint]],
        ["features.shop.quotes"] = [[check]],
        ["features.shop.requests"] = [[forms run]],
        ["features.shop.season"] = [[shipped]],
        ["features.shop.seat_maps"] = [[complete]],
        ["features.shop.share"] = [[before enforce]],
        ["features.shop.types"] = [[]],
        ["features.tables.arguments"] = [[encoding import_choices import_kind import_source]],
        ["features.tables.console"] = [[commands text]],
        ["features.tables.stored"] = [[choices]],
        ["features.tables.types"] = [[]],
        ["features.tickets.admissions"] = [[follow follow_split key places_of read split write]],
        ["features.tickets.arguments"] = [[door ticket]],
        ["features.tickets.attendance"] = [[by_place record_scan report status ticket_place undo undo_ticket use_of
            used_tickets]],
        ["features.tickets.console"] = [[commands csv_last table_below]],
        ["features.tickets.details"] = [[ALL add columns with_fields]],
        ["features.tickets.door_lists"] = [[claim entry find gates page save touch]],
        ["features.tickets.door_rules"] = [[check may_reenter]],
        ["features.tickets.doors"] = [[check_name choose_gate claim_tap delete_old find hash join key load reset save
            set_gates vacate]],
        ["features.tickets.event"] = [[added rescheduled]],
        ["features.tickets.export"] = [[]],
        ["features.tickets.new_day"] = [[begin continue]],
        ["features.tickets.offline_scans"] = [[conflicts record]],
        ["features.tickets.old_codes"] = [[add add_void clear each find follow_move form of_ticket remove set_form]],
        ["features.tickets.old_seats"] = [[keep keep_all keep_packed of of_place pack unpack_batch]],
        ["features.tickets.order"] = [[ticket_code]],
        ["features.tickets.plugin"] = [[define grants libraries]],
        ["features.tickets.policy"] = [[complete_ruleset order]],
        ["features.tickets.reentry"] = [[allows wait_ms]],
        ["features.tickets.retirement"] = [[clear]],
        ["features.tickets.scan_forms"] = [[barcode is_valid]],
        ["features.tickets.scans"] = [[entries find find_at_door find_old places write]],
        ["features.tickets.sealed_codes"] = [[open seal]],
        ["features.tickets.season"] = [[laws moves occasions setup values views]],
        ["features.tickets.stored"] = [[door door_end new_day old_code old_form old_seats old_seats_batch old_ticket
            reentry]],
        ["features.tickets.timed_work"] = [[]],
        ["features.tickets.types"] = [[]],
        ["features.venue.config"] = [[store]],
        ["features.venue.setup"] = [[after_restore profile_note site steps trial web welcome welcome_hint]],
        ["features.waiting_list.erasure"] = [[forget]],
        ["features.waiting_list.offer_time"] = [[deadline]],
        ["features.waiting_list.queue"] = [[clear find fits forget join key_at leave list place serve served_with
            set_network why_passed_over]],
        ["features.waiting_list.retirement"] = [[clear]],
        ["features.waiting_list.season"] = [[setup]],
        ["features.waiting_list.stored"] = [[entry index next]],
        ["features.waiting_list.types"] = [[]],
        ["features.waiting_room.console"] = [[commands]],
        ["features.waiting_room.data"] = [[begin_pass each_due end_pass entry_key find forget ids list load pass_key
            prefix remove resume save save_list save_visitor seed suspend visitor visitor_key]],
        ["features.waiting_room.draw"] = [[append commitment normalize_token position read_token token_text]],
        ["features.waiting_room.erasure"] = [[forget]],
        ["features.waiting_room.event"] = [[describe drop_queues resume suspend]],
        ["features.waiting_room.flow"] = [[advance claim draw_of finish is_drawn per_minute set_back stock tick]],
        ["features.waiting_room.has_waiting_room"] = [[]],
        ["features.waiting_room.install"] = [[OPENS install of_staff read]],
        ["features.waiting_room.policy"] = [[complete_ruleset former_members order settings]],
        ["features.waiting_room.report"] = [[list status]],
        ["features.waiting_room.retirement"] = [[clear]],
        ["features.waiting_room.season"] = [[setup values]],
        ["features.waiting_room.stored"] = [[data due list pass room serial]],
        ["features.waiting_room.timed_work"] = [[]],
        ["features.waiting_room.types"] = [[]],
        ["features.waiting_room.verify"] = [[verify]],
        ["features.waiting_room.visit"] = [[again join place settings token]],
        ["usher.assist"] = [[add as_help ask asks_many before before_words command_of confirm confirm_words define
            files forgotten hint interrupted interrupted_words keep list_rest prompt redirection topic unevaluated
            values_query with_values without_semicolon words]],
        ["usher.budget"] = [[is_spent]],
        ["usher.codes"] = [[get has normalize remove set used_at]],
        ["usher.complete"] = [[]],
        ["usher.config"] = [[resolve run]],
        ["usher.crypto"] = [[base64 base64url equal from_base64 from_base64url from_hex hex hmac_sha1 hmac_sha256
            hmac_sha512 is_test_key random sha256 sha512 sign verify]],
        ["usher.csv"] = [[cell decode encode]],
        ["usher.design"] = [[frame from_text image styles template]],
        ["usher.elsewhere"] = [[area find near]],
        ["usher.email"] = [[for_relay is_valid normal same]],
        ["usher.gift_card"] = [[document]],
        ["usher.html"] = [[escape raw template]],
        ["usher.imports"] = [[add_tickets add_voids commands identify time]],
        ["usher.live"] = [[frame reset]],
        ["usher.money"] = [[decimal divide exponent format iban is_from_staff kept localized paid_by parse parse_rate
            refunds sign]],
        ["usher.near"] = [[hint nearest]],
        ["usher.payments"] = [[definition send]],
        ["usher.payments.checkout"] = [[routes]],
        ["usher.payments.mode"] = [[is_left_over is_published_test is_test publish]],
        ["usher.payments.pacing"] = [[RETRIES_MS_MAX poll_delay retry_pause send was_forbidden with_rules]],
        ["usher.payments.reconcile"] = [[command with_watch]],
        ["usher.payments.refunds"] = [[hook job]],
        ["usher.payments.returns"] = [[attempt_of awaits_dispute chargebacks_of command list provider_reference
            record record_all sum watch_dispute]],
        ["usher.payments.sync"] = [[attempt attempt_and_returns follow_expiry job settle start_polling timer]],
        ["usher.pdf"] = [[render response]],
        ["usher.plan"] = [[SEATS_MAX parse read]],
        ["usher.policy"] = [[HOOKS deny duration features list_fault makers policy prepend rule specs ticket_types
            wrong_denial wrong_members]],
        ["usher.policy_runtime"] = [[alternative any_allows as_before as_rule ask_for_place begin_rule broken charges
            complete conclude enforce_as_new filter has_rules judge limited_call notes order_total price_ask
            protected_call rules_for skips ticket_ask where without_holds without_order]],
        ["usher.price_lists"] = [[charges lone_companion offer price sale_state type_name]],
        ["usher.qr"] = [[png svg]],
        ["usher.queue"] = [[clear forget new]],
        ["usher.render"] = [[FORMATS as_csv as_lua cell columns_of csv_cell render]],
        ["usher.rules"] = [[accessible adjacent channels distance hold_cap max_per_customer no_orphans occupancy
            online overbook party price_zones quota rehold section_order time whole_tables window]],
        ["usher.rules.common"] = [[COMMON GETS PARTY adds_nothing has_order heads keeps_size labels misuse moment
            need party_hint read rule rule_of_moment seats set start_of time]],
        ["usher.rules.hoarding"] = [[rehold]],
        ["usher.rules.limits"] = [[hold_cap max_per_customer occupancy overbook party quota]],
        ["usher.rules.neighbours"] = [[adjacent distance no_orphans]],
        ["usher.rules.places"] = [[accessible channels section_order whole_tables]],
        ["usher.rules.prices"] = [[price_zones]],
        ["usher.rules.window"] = [[online window]],
        ["usher.scores"] = [[back focal front stretch tight]],
        ["usher.script"] = [[limit units]],
        ["usher.script_runtime"] = [[append check check_run command complete_run date error_text every exit functions
            guard_writes handler http log mail new_globals node_command now on on_job plugin_loader print require
            require_builtin run_job script set_read_only show sleep statement time usher]],
        ["usher.seat_map"] = [[areas counts draw has_seats]],
        ["usher.settings"] = [[declare]],
        ["usher.shared"] = [[AS_QUOTED FORGET_EMAIL LIST_MAX OVERRIDE areas_for check_deadline drop_keys each_event
            hold_ttl list merge merge_text metadata_of need_live never_late object_text or_null party productions
            take_first ticket_answers with with_added with_types without words]],
        ["usher.tables"] = [[amount command read]],
        ["usher.test"] = [[]],
        ["usher.test.actions"] = [[list]],
        ["usher.test.client_scripts"] = [[]],
        ["usher.test.command_lines"] = [[]],
        ["usher.test.core"] = [[]],
        ["usher.test.customers"] = [[new]],
        ["usher.test.expectations"] = [[]],
        ["usher.test.explorer"] = [[]],
        ["usher.test.explorer.advice"] = [[]],
        ["usher.test.explorer.answers"] = [[]],
        ["usher.test.explorer.beyond"] = [[]],
        ["usher.test.explorer.closed_sales"] = [[]],
        ["usher.test.explorer.clues"] = [[of]],
        ["usher.test.explorer.cluster_plugins"] = [[]],
        ["usher.test.explorer.credit"] = [[]],
        ["usher.test.explorer.detours"] = [[]],
        ["usher.test.explorer.direct"] = [[]],
        ["usher.test.explorer.features"] = [[]],
        ["usher.test.explorer.for_page"] = [[]],
        ["usher.test.explorer.lines"] = [[never_ran]],
        ["usher.test.explorer.long_holds"] = [[]],
        ["usher.test.explorer.metadata"] = [[]],
        ["usher.test.explorer.moves"] = [[]],
        ["usher.test.explorer.offers"] = [[]],
        ["usher.test.explorer.omissions"] = [[]],
        ["usher.test.explorer.refunds"] = [[]],
        ["usher.test.explorer.search"] = [[]],
        ["usher.test.explorer.second_order"] = [[]],
        ["usher.test.explorer.siblings"] = [[]],
        ["usher.test.explorer.staff"] = [[]],
        ["usher.test.explorer.venue"] = [[]],
        ["usher.test.explorer.waiting"] = [[]],
        ["usher.test.explorer.world"] = [[]],
        ["usher.test.holds"] = [[]],
        ["usher.test.house"] = [[]],
        ["usher.test.initial_state"] = [[]],
        ["usher.test.inspection"] = [[]],
        ["usher.test.jobs"] = [[]],
        ["usher.test.plan"] = [[areas chart picture row]],
        ["usher.test.plugins"] = [[]],
        ["usher.test.policies"] = [[]],
        ["usher.test.property"] = [[]],
        ["usher.test.random"] = [[__index bits chance int new pick]],
        ["usher.test.runner"] = [[]],
        ["usher.test.script_files"] = [[]],
        ["usher.test.script_side"] = [[]],
        ["usher.test.script_vm"] = [[]],
        ["usher.test.scripts"] = [[]],
        ["usher.test.season"] = [[]],
        ["usher.test.season.draw"] = [[]],
        ["usher.test.season.laws"] = [[]],
        ["usher.test.season.moves"] = [[]],
        ["usher.test.season.notation"] = [[read words write]],
        ["usher.test.season.parts"] = [[]],
        ["usher.test.season.reach"] = [[]],
        ["usher.test.season.requests"] = [[]],
        ["usher.test.season.seasons"] = [[]],
        ["usher.test.season.shrink"] = [[]],
        ["usher.test.season.world"] = [[]],
        ["usher.test.sequences"] = [[replay script shrink statement walk]],
        ["usher.test.unbundled"] = [[]],
        ["usher.test.users"] = [[ADMIN STAFF_ACCESS user_error user_of]],
        ["usher.test.words"] = [[caller fail split]],
        ["usher.tickets"] = [[describe details gates prices set_prices used]],
        ["usher.time"] = [[date localized ms venue_zone]],
        ["usher.url"] = [[decode encode parse parse_query query]],
        ["usher.waiting"] = [[clear find fits forget join key_at leave list place serve served_with set_network
            why_passed_over]],
        ["usher.width"] = [[cut flow of pad short wrap]],
        ["usher.words"] = [[declare fill formats language languages say]],
        ["usher.zip"] = [[writer]],
        ["usher.zone"] = [[add_days check format named offset parse read resolve split utc venue]],
    },
}
