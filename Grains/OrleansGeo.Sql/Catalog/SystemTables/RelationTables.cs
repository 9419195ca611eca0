using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The tables of pg_catalog that describe the tables of the database and their parts.</summary>
internal static class RelationTables
{
    public static SystemTable[] Create() =>
        [Classes(), Attributes(), Defaults(), Indexes(), Constraints(), Sequences(), Dependencies(), Comments(), TableList(), IndexList()];

    private static SystemTable Classes() =>
        new SystemTableBuilder<CatalogRelation>(1259, "pg_class", """
            oid:oid relname:name relnamespace reltype reloftype relowner relam relfilenode reltablespace:oid relpages:int4
            reltuples:float4 relallvisible:int4 reltoastrelid:oid relhasindex relisshared:bool relpersistence relkind:char relnatts
            relchecks:int2 relhasrules relhastriggers relhassubclass relrowsecurity relforcerowsecurity relispopulated:bool
            relreplident:char relispartition:bool relrewrite:oid relfrozenxid relminmxid:xid relacl reloptions:_text relpartbound:text
            """)
            .With("oid", static one => one.Oid).WithRole("oid", SystemColumnRole.Relation)
            .With("relname", static one => one.Name)
            .WithCatalog("relnamespace", static (one, catalog) => catalog.Objects.SchemaOids[one.Schema])
            .With("relam", static one =>
                one.Kind switch { RelationKind.Table => ServerTables.HeapOid, RelationKind.Index => BuiltInObjects.BtreeOid, _ => 0 })
            .With("relhasindex", static one => one is CatalogTable { Indexes.IsEmpty: false })
            .With("relhasrules", static one => one is CatalogView)
            .With("reloptions", static one => (one as CatalogView)?.Options)
            .With("relkind", static one => one.Kind)
            .With("relnatts", static one => one.Columns.Select(static column => column.Number).Append(0).Max())
            .With("relchecks", static one => (one as CatalogTable)?.Spec.Checks.Length ?? 0)
            .With("relhastriggers", static one => one is CatalogTable { HasTriggers: true } or CatalogView { HasTriggers: true })
            .With("relreplident", static one => one is CatalogTable ? 'd' : 'n')
            .WithConstant(BuiltInObjects.RoleOid, "relowner").WithConstant(-1, "reltuples")
            .With("relpersistence", static one => one.IsTemporary ? 't' : 'p')
            .WithConstant(true, "relispopulated")
            .WithOidKey("oid", static (objects, oid) => objects.RelationsWith(oid))
            .WithNameKey("relname", static (objects, name) => objects.RelationsByName[name])
            .Of(static catalog => catalog.Objects.Relations);

    private static SystemTable Attributes() =>
        new SystemTableBuilder<CatalogColumn>(1249, "pg_attribute", """
            attrelid:oid attname:name atttypid:oid attstattarget:int4 attlen attnum:int2 attndims attcacheoff atttypmod:int4 attbyval:bool
            attalign attstorage attcompression:char attnotnull atthasdef atthasmissing:bool attidentity attgenerated:char attisdropped
            attislocal:bool attinhcount:int4 attcollation:oid attacl attoptions attfdwoptions:_text attmissingval:text
            """)
            .With("attrelid", static column => column.Relation.Oid).WithRole("attrelid", SystemColumnRole.Relation)
            .With("attname", static column => column.Name)
            .With("atttypid", static column => column.IsDropped ? 0 : TypeNames.DeclaredOid(column.Type))
            .With("attisdropped", static column => column.IsDropped)
            .With("attlen", static column => column.Type.Behavior.Length)
            .With("attnum", static column => column.Number)
            .With("attndims", static column => column.Type is { Element: not null, Domain: null } ? 1 : 0)
            .WithCatalog("atttypmod", static (column, catalog) =>
                catalog.Objects.Dump?.ModifierOf(column) ?? WireTypes.DeclaredModifierOf(column.Type))
            .With("attbyval", static column => column.Type.Behavior.IsPassedByValue)
            .With("attalign", static column => column.Type.Behavior.Alignment)
            .With("attstorage", static column => column.Type.Behavior.StorageStrategy)
            .With("attnotnull", static column => column.IsRequired)
            .With("atthasdef", static column => column.HasDefault)
            .With("attidentity", static column => column.Identity?.Kind switch { null => "", SequenceKind.Always => "a", _ => "d" })
            .With("attgenerated", static column => column.IsGenerated ? "s" : "")
            .WithCatalog("attcollation", static (column, catalog) => CatalogCollations.OidOf(column.Type, catalog))
            .WithConstant(-1, "attstattarget", "attcacheoff").WithConstant(true, "attislocal")
            .WithOidKey("attrelid", static (objects, oid) => objects.RelationsWith(oid).SelectMany(WithDropped))
            .Of(static catalog => catalog.Objects.Relations.SelectMany(WithDropped));

    // Entity Framework Core finds the columns of a key by their positions among these rows, so each gap in the numbers needs one.
    private static IEnumerable<CatalogColumn> WithDropped(CatalogRelation relation)
    {
        if (relation is not CatalogTable)
        {
            return relation.Columns;
        }

        var numbers = relation.Columns.Select(static column => column.Number).ToList();
        var gaps = Enumerable.Range(1, numbers.Append(0).Max()).Except(numbers).Select(number =>
            new CatalogColumn(relation, number, $"........pg.dropped.{number}........", SqlType.Integer) { IsDropped = true }).ToList();
        return gaps.Count == 0 ? relation.Columns : relation.Columns.Concat(gaps).OrderBy(static column => column.Number);
    }

    private static SystemTable Defaults() =>
        new SystemTableBuilder<(long Oid, CatalogColumn Column)>(2604, "pg_attrdef", "oid adrelid:oid adnum:int2 adbin:text")
            .With("oid", static one => one.Oid)
            .With("adrelid", static one => one.Column.Relation.Oid)
            .With("adnum", static one => one.Column.Number)
            .WithCatalog("adbin", static (one, catalog) =>
                DefinitionTexts.OfDefault(one.Column, catalog) is { } text ? catalog.InWritten(text) : null)
            .WithOidKey("adrelid", static (objects, oid) => objects.DefaultsByTable[oid])
            .Of(static catalog => catalog.Objects.Defaults);

    private static SystemTable Indexes() =>
        new SystemTableBuilder<CatalogIndex>(2610, "pg_index", """
            indexrelid indrelid:oid indnatts indnkeyatts:int2 indisunique indnullsnotdistinct indisprimary indisexclusion indimmediate
            indisclustered indisvalid indcheckxmin indisready indislive indisreplident:bool indkey:int2vector indcollation
            indclass:oidvector indoption:int2vector indexprs indpred:text
            """)
            .With("indexrelid", static index => index.Oid)
            .With("indrelid", static index => index.Table.Oid)
            .With("indnatts", static index => index.Elements.Length)
            .With("indnkeyatts", static index => index.Spec.Columns.Length)
            .With("indisunique", static index => index.Spec.Unique)
            .With("indisprimary", static index => index.Spec.Role == IndexRole.PrimaryKey)
            .With("indkey", static index => index.Elements
                .Select(one => IndexExpressions.TextOf(one) is not null ? 0 : index.Table.ColumnOf(IndexSpec.ColumnOf(one)).Number))
            .WithCatalog("indcollation", static (index, catalog) =>
                index.Columns.Take(index.Spec.Columns.Length).Select(column => (int)CatalogCollations.OidOf(column.Type, catalog)))
            .With("indclass", static index => index.Columns.Take(index.Spec.Columns.Length).Select(OperatorClasses.OidOf))
            .With("indoption", static index => index.Spec.Columns.Select((_, i) => OptionOf(index.Spec.OrderAt(i))))
            .WithCatalog("indexprs", static (index, catalog) => IndexTexts.OfExpressions(index, catalog))
            .WithCatalog("indpred", static (index, catalog) => IndexTexts.OfPredicate(index, isPretty: false, catalog))
            .With("indnullsnotdistinct", static index => index.Spec.NullsNotDistinct)
            .WithConstant(true, "indimmediate", "indisvalid", "indisready", "indislive")
            .WithOidKey("indexrelid", static (objects, oid) => objects.RelationsWith(oid).OfType<CatalogIndex>())
            .WithOidKey("indrelid", static (objects, oid) => IndexesOf(objects.RelationsWith(oid)))
            .Of(static catalog => catalog.Objects.Indexes);

    private static IEnumerable<CatalogIndex> IndexesOf(IEnumerable<CatalogRelation> relations) =>
        relations.OfType<CatalogTable>().SelectMany(static table => table.Indexes);

    private static int OptionOf(IndexOrder order) => (order.IsDescending ? 1 : 0) | (order.HasNullsFirst ? 2 : 0);

    private static SystemTable Constraints() =>
        new SystemTableBuilder<CatalogConstraint>(2606, "pg_constraint", """
            oid:oid conname:name connamespace:oid contype:char condeferrable condeferred convalidated:bool conrelid contypid conindid
            conparentid confrelid:oid confupdtype confdeltype confmatchtype:char conislocal:bool coninhcount:int4 connoinherit:bool conkey
            confkey:_int2 conpfeqop conppeqop conffeqop:_oid confdelsetcols:_int2 conexclop:_oid conbin:text
            """)
            .With("oid", static one => one.Oid)
            .With("conname", static one => one.Name)
            .WithCatalog("connamespace", static (one, catalog) => catalog.Objects.SchemaOids[one.Table.Schema])
            .With("contype", static one => one.Kind)
            .With("conrelid", static one => one.TableOid)
        .With("contypid", static one => one.Domain?.Identity.Oid ?? 0)
            .With("conindid", static one => (one.Index ?? one.Reference?.Index)?.Oid ?? 0)
            .With("connoinherit", static one => one.Check is null)
            .With("conkey", static one => one.Domain is null ? one.Columns.Select(static column => column.Number) : null)
            .WithCatalog("conbin", static (one, catalog) => one.Check is null ? null : DefinitionTexts.OfCondition(one, true, catalog))
            .With("condeferrable", static one => one.Reference?.Key.IsDeferrable ?? false)
            .With("condeferred", static one => one.Reference?.Key.IsInitiallyDeferred ?? false)
            .With("convalidated", static one => one.Reference?.Key.Valid ?? true)
            .With("confrelid", static one => one.Reference?.Parent.Oid ?? 0)
            .With("confkey", static one => one.Reference?.Columns.Select(static column => column.Number))
            .With("confupdtype", static one => LetterOf(one.Reference?.Key.OnUpdate))
            .With("confdeltype", static one => LetterOf(one.Reference?.Key.OnDelete))
            .With("confmatchtype", static one => one.Reference is null ? ' ' : 's')
            .WithConstant(true, "conislocal")
            .WithOidKey("conrelid", static (objects, oid) => objects.ConstraintsByTable[oid])
            .WithOidKey("confrelid", static (objects, oid) => objects.ConstraintsByParent[oid])
            .Of(static catalog => catalog.Objects.AllConstraints);

    private static char LetterOf(ForeignKeyAction? action) => action switch
    {
        null => ' ',
        ForeignKeyAction.Restrict => 'r',
        ForeignKeyAction.Cascade => 'c',
        ForeignKeyAction.SetNull => 'n',
        _ => 'a',
    };

    private static SystemTable Sequences() =>
        new SystemTableBuilder<CatalogSequence>(2224, "pg_sequence", """
            seqrelid seqtypid:oid seqstart seqincrement seqmax seqmin seqcache:int8 seqcycle:bool
            """)
            .With("seqrelid", static one => one.Oid)
            .With("seqtypid", static one => TypeNames.Oid(one.Type))
            .With("seqstart", static one => one.Spec.Start)
            .With("seqincrement", static one => one.Spec.Increment)
            .With("seqmax", static one => one.Limits.Max)
            .With("seqmin", static one => one.Limits.Min)
            .WithCatalog("seqcache", static (one, catalog) => one.Spec.Cache ?? (catalog.IsForDump ? DefaultBlockOf(one) : 1))
            .With("seqcycle", static one => one.Cycles)
            .Of(static catalog => catalog.Objects.Sequences);

    // A restored sequence has the cache that its dump names.
    private static int DefaultBlockOf(CatalogSequence sequence) =>
        sequence.Owner is { Spec.Sequence: not null, Relation: CatalogTable { Spec.Locality: TableLocality.RegionalByRow } }
            ? SequenceCounter.RegionalBlock : 1;

    private static SystemTable Dependencies() =>
        new SystemTableBuilder<CatalogDependency>(2608, "pg_depend", """
            classid objid:oid objsubid:int4 refclassid refobjid:oid refobjsubid:int4 deptype:char
            """)
            .With("classid", static one => one.Dependent.Table)
            .With("objid", static one => one.Dependent.Oid)
            .With("objsubid", static one => one.Dependent.Column)
            .With("refclassid", static one => one.Referenced.Table)
            .With("refobjid", static one => one.Referenced.Oid)
            .With("refobjsubid", static one => one.Referenced.Column)
            .With("deptype", static one => one.Kind)
            .WithOidKey("objid", static (objects, oid) => objects.Dependencies.ByDependent[oid])
            .WithOidKey("refobjid", static (objects, oid) => objects.Dependencies.ByReferenced[oid])
            .Of(static catalog => catalog.Objects.Dependencies.All);

    private static SystemTable Comments() =>
        new SystemTableBuilder<CatalogComment>(2609, "pg_description", "objoid classoid:oid objsubid:int4 description:text")
            .With("objoid", static one => one.Oid)
            .With("classoid", static one => SystemTables.Find(BuiltInObjects.CatalogSchema, one.Table)!.Oid)
            .With("objsubid", static one => one.Column)
            .With("description", static one => one.Text)
            .Of(static catalog => catalog.Objects.Comments.SelectMany(static all => all));

    private static SystemTable TableList() =>
        new SystemTableBuilder<CatalogRelation>(12033, "pg_tables", """
            schemaname tablename tableowner tablespace:name hasindexes hasrules hastriggers rowsecurity:bool
            """)
            .With("schemaname", static table => table.Schema)
            .With("tablename", static table => table.Name)
            .WithContext("tableowner", static (_, context) => context.User)
            .With("hasindexes", static table => table is CatalogTable { Indexes.IsEmpty: false })
            .With("hastriggers", static table => table is CatalogTable { HasTriggers: true })
            .WithNameKey("tablename", static (objects, name) => objects.RelationsByName[name].Where(IsTable))
            .Of(static catalog => catalog.Objects.Relations.Where(IsTable));

    private static bool IsTable(CatalogRelation relation) => relation.Kind == RelationKind.Table;

    private static SystemTable IndexList() =>
        new SystemTableBuilder<CatalogIndex>(12043, "pg_indexes", """
            schemaname tablename indexname tablespace:name indexdef:text
            """)
            .With("schemaname", static index => index.Schema)
            .With("tablename", static index => index.Table.Name)
            .With("indexname", static index => index.Name)
            .WithCatalog("indexdef", static (index, catalog) => DefinitionTexts.Of(index, isPretty: false, catalog))
            .WithNameKey("tablename", static (objects, name) => IndexesOf(objects.RelationsByName[name]))
            .Of(static catalog => catalog.Objects.Indexes);
}
