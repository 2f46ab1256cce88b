namespace Divvy.Entities;

/// <summary>How often the code of a run has continued for another reason than a reply.</summary>
/// <param name="Outside">For any reason, which includes a detour through the thread pool.</param>
/// <param name="Timeouts">In a way in which a timeout ends: by something that is no code of the run, such as a timer,
/// or by the cancellation of a call.</param>
internal readonly record struct Waits(int Outside, int Timeouts);
