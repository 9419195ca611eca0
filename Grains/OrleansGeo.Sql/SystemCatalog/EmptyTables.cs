using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql;

/// <summary>The tables of pg_catalog for the kinds of objects that no database has. Clients ask for them nevertheless.</summary>
internal static class EmptyTables
{
    public static SystemTable[] Create() =>
    [
        Empty(3541, "pg_range", """
            rngtypid rngsubtype rngmultitypid rngcollation rngsubopc:oid rngcanonical rngsubdiff:regproc
            """),
        Empty(3501, "pg_enum", "oid enumtypid:oid enumsortorder:float4 enumlabel:name"),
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
        Empty(2620, "pg_trigger", """
            oid tgrelid tgparentid:oid tgname:name tgfoid:oid tgtype:int2 tgenabled:char tgisinternal:bool tgconstrrelid tgconstrindid
            tgconstraint:oid tgdeferrable tginitdeferred:bool tgnargs:int2 tgattr:int2vector tgargs:bytea tgqual:text tgoldtable
            tgnewtable:name
            """),
        Empty(1261, "pg_auth_members", "roleid member grantor:oid admin_option:bool"),
        Empty(6104, "pg_publication", """
            oid:oid pubname:name pubowner:oid puballtables pubinsert pubupdate pubdelete pubtruncate pubviaroot:bool
            """),
        Empty(6106, "pg_publication_rel", """
            oid prpubid prrelid:oid prqual:text prattrs:int2vector
            """),
        Empty(6237, "pg_publication_namespace", "oid pnpubid pnnspid:oid"),
        Empty(3079, "pg_extension", """
            oid:oid extname:name extowner extnamespace:oid extrelocatable:bool extversion:text extconfig:_oid extcondition:_text
            """),
    ];

    private static SystemTable Empty(long oid, string name, string columns) => new SystemTableBuilder<object>(oid, name, columns).Of([]);
}
