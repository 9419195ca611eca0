using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>Brings the copies of enums and domains in a record up to date. Pure.</summary>
/// <param name="find">Returns the record with an identity, or null. The copies of a type without a record stay as they are.</param>
internal sealed class TypeCopies(Func<long, TableDescriptor?> find)
{
    /// <summary>Returns a definition whose copies refer to the records that have got other identities.</summary>
    public static TableSpec Map(TableSpec spec, Func<long, long> next) =>
        Change(spec, old => old.With(TypeRecords.IdentityOf(old.Identity.Schema, old.Identity.Name, next(old.Identity.Record))));

    /// <summary>Returns a definition in which each copy is changed, also one below a domain.</summary>
    public static TableSpec Change(TableSpec spec, Func<DefinedType, DefinedType> change)
    {
        return WithTypes(spec, [.. spec.Columns.Select(one => TypeRecords.In(one) is { } type ? Mapped(type) : null)], Mapped);

        SqlType Mapped(SqlType type) => type.Definition is not { } old ? type : Replace(type, change(Rebased(old, Mapped)));
    }

    /// <summary>Returns the copies in the expressions of a record that are outdated, each with its present version.</summary>
    public IEnumerable<(SqlType Copy, SqlType Next)> ChangesInExpressions(TableDescriptor record) =>
        from link in ObjectUses.LinksIn(record)
        where link.Type is not null
        let copy = TypeRecords.Read(link.Type!)
        where TypeRecords.CopyOf(Current(copy)) != link.Type
        select (copy, Current(copy));

    /// <summary>Returns the definition of a record with some of its <see cref="ChangesOf"/>, and with its expressions up to date.</summary>
    public TableSpec Updated(TableDescriptor record, SqlType?[] changes) =>
        TriggerConditions.FollowTexts(record, WithTypes(record.Spec, changes, Current), tree => tree.WithDefinedTypes(Current));

    /// <summary>Returns the type that a column or domain has with another version of its definition.</summary>
    public static SqlType Replace(SqlType type, DefinedType next) =>
        type is { Element: not null, Domain: null } ? next.Type.ToArray() : next.Type;

    /// <summary>True if another version of a type has all its stored values, apart from the constraints of domains.</summary>
    public static bool KeepsValues(SqlType copy, SqlType next) => (copy.WithoutDomain, next.WithoutDomain) switch
    {
        ({ Definition: EnumType from }, { Definition: EnumType to }) => copy.Kind == next.Kind && to.Extends(from),
        var (from, to) => from == to,
    };

    /// <summary>True if another version of a type has no further constraint. Its checks may have a new name of their enum.</summary>
    public static bool MeetsConstraints(SqlType copy, SqlType next)
    {
        return next.Domain?.IsMetBy(OnNextBase(copy)) != false;

        SqlType OnNextBase(SqlType type) => type.Domain is { } domain ? Rebased(domain, OnNextBase).Type : next.WithoutDomain;
    }

    /// <summary>Returns for each column the present version of its type; null if the column has that already.</summary>
    public SqlType?[] ChangesOf(TableDescriptor record) =>
    [
        .. record.Spec.Columns.Select(column => TypeRecords.In(column) is { } copy
            && (record.Spec.Kind == RecordKind.Type ? DefinitionOf(record)!.Type : Current(copy)) is var next
            && column.WithType(next) != column ? next : null),
    ];

    // Each column gets the type at its position, unless that is null.
    private static TableSpec WithTypes(TableSpec spec, SqlType?[] types, Func<SqlType, SqlType> inExpressions)
    {
        var next = spec with
        {
            Columns = [.. spec.Columns.Zip(types, static (column, type) => type is null ? column : column.WithType(type))],
        };
        return TableExpressions.Follow(spec, next, (_, tree) => tree.WithDefinedTypes(inExpressions));
    }

    /// <summary>Returns a domain on another version of the enum or domain that it is based on. Any other type stays as it is.</summary>
    /// <param name="type">The type.</param>
    /// <param name="change">Returns that version.</param>
    /// <param name="inRules">Changes the tree of each check and of the default first.</param>
    public static DefinedType Rebased(DefinedType type, Func<SqlType, SqlType> change, Func<Expression, Expression>? inRules = null)
    {
        if (type is not DomainType { Base.Definition: not null, Rules: var rules } domain)
        {
            return type;
        }

        var next = change(domain.Base);
        var changed = rules with { Default = rules.Default is { } value ? Follow(value) : null, Checks = [.. rules.Checks.Select(Follow)] };
        return new DomainType(domain.Identity, next, changed) { IsOnlyText = domain.IsOnlyText };

        // The only enum in a rule is that of the base.
        DomainRule Follow(DomainRule rule) => TypeRecords.RuleOf(
            rule.Name, rule.Text,
            (inRules?.Invoke(rule.Bound) ?? rule.Bound).WithDefinedTypes(one => Replace(one, next.WithoutDomain.Definition!)), next);
    }

    private SqlType Current(SqlType copy) =>
        DefinitionOf(find(copy.Definition!.Identity.Record)) is { } next ? Replace(copy, next) : copy;

    private DefinedType? DefinitionOf(TableDescriptor? record) => TypeRecords.Of(record) is not { } stored ? null : Rebased(stored, Current)
        .With(TypeRecords.IdentityOf(
            QualifiedNames.SchemaOf(record!.Spec.Name), QualifiedNames.LocalOf(RowlessObjects.NameInSql(record.Spec)), record.Id));
}
