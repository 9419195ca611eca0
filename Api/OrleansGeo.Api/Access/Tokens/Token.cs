namespace OrleansGeo.Api.Access.Tokens;

/// <summary>A verified token of the identity provider.</summary>
/// <param name="subject">The caller.</param>
/// <param name="grants">The grants of its claims and roles.</param>
/// <param name="ignored">The values of the claim of grants that are not grants.</param>
/// <param name="expires">The end of its lifetime.</param>
internal sealed class Token(string subject, ImmutableArray<Grant> grants, IReadOnlyList<string> ignored, DateTimeOffset? expires)
    : Credential(grants, KeyLimits.None, expires)
{
    private const int ShownMax = 10;

    // The name of a key has no colon, so a subject cannot be taken for a key.
    public override string Name { get; } = $"token:{subject}";

    public override string Description { get; } = $"the subject {subject}";

    public override string DescribeGrants() =>
        (Grants.IsEmpty ? "no grant in its token" : base.DescribeGrants())
        + (ignored.Count == 0 ? "" : $" (ignored, because they are not grants: {string.Join(", ", ignored.Take(ShownMax))})");

    protected override CredentialRefusedException ExpiredAt(DateTimeOffset end) => CredentialRefusedException.ExpiredToken(end);
}
