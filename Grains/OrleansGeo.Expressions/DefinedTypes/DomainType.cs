namespace OrleansGeo.Expressions;

/// <summary>The parts of a domain besides its name and its base.</summary>
/// <param name="IsRequired">True for NOT NULL.</param>
/// <param name="Default">The expression for columns without a default of their own, or null.</param>
/// <param name="Checks">The checks, by name.</param>
internal sealed record DomainRules(bool IsRequired, DomainRule? Default, ImmutableArray<DomainRule> Checks)
{
    public IEnumerable<DomainRule> All => Default is null ? Checks : Checks.Prepend(Default);
}

/// <summary>
/// A type of CREATE DOMAIN. It is a modifier of its base type, like the length of a text: functions and operators ignore it, and
/// <see cref="SqlType.Fit"/> enforces it.
/// </summary>
/// <param name="baseType">The type after AS, which may be a domain too.</param>
internal sealed class DomainType(TypeIdentity identity, SqlType baseType, DomainRules rules) : DefinedType(identity)
{
    public const int DepthMax = 16;

    public SqlType Base => baseType;

    public DomainRules Rules => rules;

    /// <summary>The number of domains down to a type that is none, with this one.</summary>
    public int Depth => 1 + (baseType.Domain?.Depth ?? 0);

    /// <summary>True if it or a domain below it has NOT NULL.</summary>
    public bool RefusesNull => rules.IsRequired || baseType.Domain?.RefusesNull == true;

    /// <summary>The checks of the domains below it, and then its own.</summary>
    public ImmutableArray<DomainRule> AllChecks { get; } = [.. baseType.Domain?.AllChecks ?? [], .. rules.Checks];

    public override SqlType Type => field ??= baseType with { Definition = this };

    public override string Declaration => field ??= $"{baseType.Declaration} DOMAIN {Identity.Declaration}"
        + (rules.IsRequired ? " NOT NULL" : "") + (rules.Default is { Text: var text } ? $" DEFAULT {Identifiers.QuoteText(text)}" : "")
        + string.Concat(rules.Checks.Select(static one => $" CHECK {Identifiers.Quote(one.Name)} {Identifiers.QuoteText(one.Text)}"));

    public override bool IsOnlyText =>
        base.IsOnlyText && baseType.Definition?.IsOnlyText != false && !rules.All.Any(static rule => rule.NeedsTree);

    /// <summary>Tests a value, which may be null. Returns the work that this took.</summary>
    /// <exception cref="SqlException">The domain does not have the value.</exception>
    public long Check(SqlValue value)
    {
        if (value.IsNull && RefusesNull)
        {
            throw new SqlException(SqlStates.NotNullViolation, $"domain {Identity.Display} does not allow null values");
        }

        var workBytes = 0L;
        foreach (var check in AllChecks)
        {
            if (!check.Allows(value, ref workBytes))
            {
                throw new SqlException(
                    SqlStates.CheckViolation, $"value for domain {Identity.Display} violates check constraint \"{check.Name}\"");
            }
        }

        return workBytes;
    }

    /// <summary>True if another type has all its constraints, so that no value of that needs a test.</summary>
    public bool IsMetBy(SqlType other)
    {
        var isAlike = (other.Kind, other.Element?.Kind) == (baseType.Kind, baseType.Element?.Kind)
            && WireTypes.ModifierOf(other) == WireTypes.ModifierOf(baseType);
        var known = isAlike ? other.Domain?.AllChecks ?? [] : [];
        return (!RefusesNull || other.Domain?.RefusesNull == true) && AllChecks.All(check => known.Any(check.MeansSameAs));
    }

    /// <summary>Returns the evaluator of a cast to the domain. Unlike other casts, it also tests a null.</summary>
    public Evaluator Checking(Evaluator ofBase) => (row, context) =>
    {
        var value = ofBase(row, context);
        context.Spend(Check(value));
        return value;
    };

    public override DefinedType With(TypeIdentity other, bool? isOnlyText = null) =>
        new DomainType(other, baseType, rules) { IsOnlyText = isOnlyText ?? IsOnlyText };
}
