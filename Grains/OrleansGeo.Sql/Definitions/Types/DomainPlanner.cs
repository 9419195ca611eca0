using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans CREATE DOMAIN, and the changes of the default and the constraints of a domain.</summary>
internal sealed class DomainPlanner(TypeEditor editor)
{
    public void Create(CreateDomainStatement create)
    {
        var identity = editor.IdentityOf(create.Name);
        var baseType = ColumnSpecs.TypeOf(create.Value.Type, collation: null, editor.Catalog).WithDomain;
        var value = create.Value.Default is { } written ? DefaultOf(written, baseType) : baseType.Domain?.Rules.Default;
        var domain = new DomainType(identity, baseType, new(IsRequired: create.Value.IsNullable == false, value, []));
        editor.Create(create.Checks.Aggregate(domain, (before, check) => With(before, WithCheck(before, check))));
    }

    public void Alter(TableDescriptor record, DomainType domain, TypeAction action)
    {
        var rules = action switch
        {
            TypeAction.SetDefault set => domain.Rules with { Default = set.Value is { } value ? DefaultOf(value, domain.Base) : null },
            TypeAction.SetRequired set => domain.Rules with { IsRequired = set.IsRequired },
            TypeAction.AddCheck add => WithCheck(domain, add.Check),
            TypeAction.DropCheck drop => domain.Rules with { Checks = domain.Rules.Checks.Remove(Find(domain, drop.Name, drop.IfExists)!) },
            TypeAction.RenameCheck rename => WithName(domain, Find(domain, rename.Name)!, rename.Next),
            _ => domain.Rules,
        };

        // Every check is valid.
        if (action is TypeAction.ValidateCheck validate)
        {
            Find(domain, validate.Name);
        }

        var next = With(domain, rules);
        var comments = CommentsAfter(action, domain, record.Spec.DomainComments);
        if (!next.Equals(domain) || comments != record.Spec.DomainComments)
        {
            editor.Redefine(record, TypeRecords.With(record.Spec, editor.AsStored(next)) with { DomainComments = comments });
        }
    }

    private static DomainType With(DomainType domain, DomainRules rules) => new(
        domain.Identity, domain.Base, rules with { Checks = [.. rules.Checks.OrderBy(static one => one.Name, StringComparer.Ordinal)] });

    private static bool Has(DomainType domain, string check) => domain.Rules.Checks.Any(one => one.Name == check);

    private static string FreeName(DomainType domain, Identifier name)
    {
        if (Has(domain, name.Text))
        {
            throw new SqlException(
                SqlStates.DuplicateObject, $"constraint \"{name.Text}\" for domain \"{domain.Identity.Name}\" already exists", name.Offset);
        }

        return name.Text;
    }

    private static DomainRules WithName(DomainType domain, DomainRule check, Identifier name) => domain.Rules with
    {
        Checks = domain.Rules.Checks.Replace(check, check.WithName(FreeName(domain, name))),
    };

    private DomainRule? Find(DomainType domain, Identifier name, bool ifExists = false)
    {
        if (!Has(domain, name.Text))
        {
            editor.Plan.Skip(ifExists, new(
                SqlStates.UndefinedObject, $"constraint \"{name.Text}\" of domain \"{domain.Identity.Name}\" does not exist", name.Offset));
        }

        return domain.Rules.Checks.FirstOrDefault(one => one.Name == name.Text);
    }

    private ImmutableSortedDictionary<string, string> CommentsAfter(
        TypeAction action, DomainType domain, ImmutableSortedDictionary<string, string> comments)
    {
        var next = action switch
        {
            TypeAction.SetCheckComment { Text: null } set => comments.Remove(Find(domain, set.Name)!.Name),
            TypeAction.SetCheckComment set => comments.SetItem(Find(domain, set.Name)!.Name, set.Text),
            TypeAction.DropCheck drop => comments.Remove(drop.Name.Text),
            TypeAction.RenameCheck rename when comments.TryGetValue(rename.Name.Text, out var text) =>
                comments.Remove(rename.Name.Text).SetItem(rename.Next.Text, text),
            _ => comments,
        };
        if (next.Values.Sum(static text => text.Length) > TableComments.CharsMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"the comments of a domain can have {TableComments.CharsMax} characters", editor.Plan.Offset);
        }

        return next;
    }

    private DomainRules WithCheck(DomainType domain, CheckSyntax check)
    {
        if (domain.AllChecks.Length >= GeoLimits.ChecksMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a domain can have at most {GeoLimits.ChecksMax} checks", check.Offset);
        }

        var name = check.Name is { } given ? FreeName(domain, given)
            : DefinitionNames.Generated(domain.Identity.Name, [], "check", one => Has(domain, one));
        var added = Bind(name, check.Condition, TypeDeclarations.PlaceOfCheck(domain.Base), domain.Base);
        if (added.Bound.Contains(static node => TimeUses.Of(node) != TimeUse.None))
        {
            throw SqlException.Unsupported("a check of a domain that depends on TimeZone, DateStyle or IntervalStyle", check.Offset);
        }

        return domain.Rules with { Checks = domain.Rules.Checks.Add(added) };
    }

    private DomainRule? DefaultOf(WrittenExpression written, SqlType baseType)
    {
        var rule = Bind(name: "", written, ExpressionPlace.OfDefault(baseType.WithoutDomain), baseType);
        return rule.Bound is Constant { Value.IsNull: true } ? null : rule;
    }

    // A cast tests a value at once, in code that has neither a catalog nor a session.
    private DomainRule Bind(string name, WrittenExpression written, ExpressionPlace place, SqlType baseType)
    {
        var bound = new DefinitionBinder(editor.Catalog, editor.Context).Bind(written, place);
        if (bound.NeedsSession() || (place.Kind == PlaceKind.Check && !bound.IsImmutable()))
        {
            throw SqlException.Unsupported(
                $"in a domain, a {place.Name} that calls a user's function or nextval, or reads the session or the clock,",
                written.Syntax.Offset);
        }

        // A domain depends only on its base.
        if (bound.Contains(node => node.Type.Definition is { } used && !used.Equals(baseType.WithoutDomain.Definition))
            || bound.OwnCollations().Any())
        {
            throw SqlException.Unsupported("in a domain, another enum or domain, or a user's collation,", written.Syntax.Offset);
        }

        return TypeRecords.RuleOf(name, written.Text, bound, baseType);
    }
}
