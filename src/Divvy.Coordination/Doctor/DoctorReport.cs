using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Doctor;

/// <summary>The response to <c>GET /doctor</c>.</summary>
/// <param name="Results">At least one for each check.</param>
/// <param name="Servers">What the servers reported, the asking server first.</param>
/// <param name="Members">What was measured of the store's members.</param>
internal sealed record DoctorReport(
    IReadOnlyList<CheckResult> Results, IReadOnlyList<ServerSample> Servers, IReadOnlyList<MemberReport> Members)
{
    /// <summary>The results of the further checks of <c>--production</c>; null: the server's version has none.
    /// </summary>
    public IReadOnlyList<CheckResult>? Production { get; init; }
}
