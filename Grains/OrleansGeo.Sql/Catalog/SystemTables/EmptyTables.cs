using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of pg_catalog for the kinds of objects that no database has. Clients ask for them nevertheless.</summary>
internal static class EmptyTables
{
    public static SystemTable[] Create() => [.. OfTablesAndTypes(), .. OfOtherObjects()];

    private static SystemTable[] OfTablesAndTypes() =>
    [
        Empty(3541, "pg_range", """
            rngtypid rngsubtype rngmultitypid rngcollation rngsubopc:oid rngcanonical rngsubdiff:regproc
            """),
        Empty(2611, "pg_inherits", """
            inhrelid inhparent:oid inhseqno:int4 inhdetachpending:bool
            """),
        Empty(3350, "pg_partitioned_table", """
            partrelid:oid partstrat:char partnatts:int2 partdefid:oid partattrs:int2vector partclass partcollation:oidvector
            partexprs:text
            """),
        Empty(3256, "pg_policy", """
            oid:oid polname:name polrelid:oid polcmd:char polpermissive:bool polroles:_oid polqual polwithcheck:text
            """),
        Empty(3381, "pg_statistic_ext", """
            oid stxrelid:oid stxname:name stxnamespace stxowner:oid stxstattarget:int4 stxkeys:int2vector stxkind:_char stxexprs:text
            """),
        Empty(1261, "pg_auth_members", "roleid member grantor:oid admin_option:bool"),
        Empty(6104, "pg_publication", """
            oid:oid pubname:name pubowner:oid puballtables pubinsert pubupdate pubdelete pubtruncate pubviaroot:bool
            """),
        Empty(6106, "pg_publication_rel", """
            oid prpubid prrelid:oid prqual:text prattrs:int2vector
            """),
        Empty(6237, "pg_publication_namespace", "oid pnpubid pnnspid:oid"),
    ];

    // pg_dump reads these. In PostgreSQL, some also have its own operators, casts and the like.
    private static SystemTable[] OfOtherObjects() =>
    [
        Empty(826, "pg_default_acl", "oid defaclrole defaclnamespace:oid defaclobjtype:char defaclacl:_text"),
        Empty(1417, "pg_foreign_server", "oid:oid srvname:name srvowner srvfdw:oid srvtype srvversion:text srvacl srvoptions:_text"),
        Empty(2328, "pg_foreign_data_wrapper", "oid:oid fdwname:name fdwowner fdwhandler fdwvalidator:oid fdwacl fdwoptions:_text"),
        Empty(2602, "pg_amop", """
            oid amopfamily amoplefttype amoprighttype:oid amopstrategy:int2 amoppurpose:char amopopr amopmethod amopsortfamily:oid
            """),
        Empty(2603, "pg_amproc", "oid amprocfamily amproclefttype amprocrighttype:oid amprocnum:int2 amproc:regproc"),
        Empty(2605, "pg_cast", "oid castsource casttarget castfunc:oid castcontext castmethod:char"),
        Empty(2607, "pg_conversion", """
            oid:oid conname:name connamespace conowner:oid conforencoding contoencoding:int4 conproc:regproc condefault:bool
            """),
        Empty(2613, "pg_largeobject", "loid:oid pageno:int4 data:bytea"),
        Empty(2617, "pg_operator", """
            oid:oid oprname:name oprnamespace oprowner:oid oprkind:char oprcanmerge oprcanhash:bool oprleft oprright oprresult oprcom
            oprnegate:oid oprcode oprrest oprjoin:regproc
            """),
        Empty(2753, "pg_opfamily", "oid opfmethod:oid opfname:name opfnamespace opfowner:oid"),
        Empty(2995, "pg_largeobject_metadata", "oid lomowner:oid lomacl:_text"),
        Empty(3118, "pg_foreign_table", "ftrelid ftserver:oid ftoptions:_text"),
        Empty(3394, "pg_init_privs", "objoid classoid:oid objsubid:int4 privtype:char initprivs:_text"),
        Empty(3466, "pg_event_trigger", "oid:oid evtname evtevent:name evtowner evtfoid:oid evtenabled:char evttags:_text"),
        Empty(3576, "pg_transform", "oid trftype trflang:oid trffromsql trftosql:regproc"),
        Empty(3592, "pg_shseclabel", "objoid classoid:oid provider label:text"),
        Empty(3596, "pg_seclabel", "objoid classoid:oid objsubid:int4 provider label:text"),
        Empty(3600, "pg_ts_dict", "oid:oid dictname:name dictnamespace dictowner dicttemplate:oid dictinitoption:text"),
        Empty(3601, "pg_ts_parser", "oid:oid prsname:name prsnamespace:oid prsstart prstoken prsend prsheadline prslextype:regproc"),
        Empty(3602, "pg_ts_config", "oid:oid cfgname:name cfgnamespace cfgowner cfgparser:oid"),
        Empty(3764, "pg_ts_template", "oid:oid tmplname:name tmplnamespace:oid tmplinit tmpllexize:regproc"),
        Empty(6100, "pg_subscription", """
            oid subdbid:oid subskiplsn:text subname:name subowner:oid subenabled subbinary substream:bool subtwophasestate:char
            subdisableonerr:bool subconninfo:text subslotname:name subsynccommit:text subpublications:_text
            """),
        Empty(12018, "pg_policies", "schemaname tablename policyname:name permissive:text roles:_name cmd qual with_check:text"),
        Empty(12038, "pg_matviews", "schemaname matviewname matviewowner tablespace:name hasindexes ispopulated:bool definition:text"),
        Empty(12099, "pg_seclabels", "objoid classoid:oid objsubid:int4 objtype:text objnamespace:oid objname provider label:text"),
    ];

    private static SystemTable Empty(long oid, string name, string columns) => new SystemTableBuilder<object>(oid, name, columns).Of([]);
}
