using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Plans CREATE DOMAIN, and the changes of the default and the constraints of a domain.</summary>
internal sealed class DomainPlanner(TypeSteps steps)
{
    public void Create(CreateDomainStatement create)
    {
        var identity = steps.IdentityOf(create.Name);
        var baseType = ColumnSpecs.TypeOf(create.Value.Type, collation: null, steps.Catalog).WithDomain;
        var value = create.Value.Default is { } written ? DefaultOf(written, baseType) : baseType.Domain?.Rules.Default;
        var domain = new DomainType(identity, baseType, new(IsRequired: create.Value.IsNullable == false, value, []));
        steps.Create(create.Checks.Aggregate(domain, (before, check) => With(before, WithCheck(before, check))));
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

        if (With(domain, rules) is var next && !next.Equals(domain))
        {
            steps.Redefine(record, next);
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

    private static DomainRules WithName(DomainType domain, DomainCheck check, Identifier name) => domain.Rules with
    {
        Checks = domain.Rules.Checks.Replace(check, TypeDeclarations.CheckOf(FreeName(domain, name), check.Text, domain.Base)),
    };

    private DomainCheck? Find(DomainType domain, Identifier name, bool ifExists = false)
    {
        if (!Has(domain, name.Text))
        {
            steps.Plan.Skip(ifExists, new(
                SqlStates.UndefinedObject, $"constraint \"{name.Text}\" of domain \"{domain.Identity.Name}\" does not exist", name.Offset));
        }

        return domain.Rules.Checks.FirstOrDefault(one => one.Name == name.Text);
    }

    private DomainRules WithCheck(DomainType domain, CheckSyntax check)
    {
        if (domain.AllChecks.Length >= GeoLimits.ChecksMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a domain can have at most {GeoLimits.ChecksMax} checks", check.Offset);
        }

        var name = check.Name is { } given ? FreeName(domain, given)
            : DefinitionNames.Generated(domain.Identity.Name, [], "check", one => Has(domain, one));
        var (text, _) = Store(check.Condition, TypeDeclarations.PlaceOfCheck(domain.Base));
        var added = TypeDeclarations.CheckOf(name, text, domain.Base);
        if (added.Bound.Contains(static node => TimeUses.Of(node) != TimeUse.None))
        {
            throw SqlException.Unsupported("a check of a domain that depends on TimeZone, DateStyle or IntervalStyle", check.Offset);
        }

        return domain.Rules with { Checks = domain.Rules.Checks.Add(added) };
    }

    private string? DefaultOf(WrittenExpression written, SqlType baseType) =>
        Store(written, ExpressionPlace.OfDefault(baseType.WithoutDomain)) is (var text, not Constant { Value.IsNull: true }) ? text : null;

    // Each column has a copy of its domain as text, which nodes read without a catalog.
    private (string Text, Expression Bound) Store(WrittenExpression written, ExpressionPlace place)
    {
        var bound = new DefinitionBinder(steps.Catalog, steps.Context).Bind(written, place);
        if (bound.NeedsSession() || (place.Kind == PlaceKind.Check && !bound.IsImmutable()))
        {
            throw SqlException.Unsupported(
                $"in a domain, a {place.Name} that calls a user's function or nextval, or reads the session or the clock,",
                written.Syntax.Offset);
        }

        var printed = new DefinitionPrinter(static _ => "VALUE", PrintStyle.Plain).Print(bound);
        var text = TextExpression.TryRead(written.Text, place)?.Bound == bound ? written.Text : printed;
        if (TextExpression.TryRead(text, place) is null)
        {
            throw SqlException.Unsupported("in a domain, a cast to another enum or domain", written.Syntax.Offset);
        }

        return (text, bound);
    }
}
